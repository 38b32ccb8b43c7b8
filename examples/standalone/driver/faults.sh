# Breaks and repairs disks for the conformance command. Run it in the folder of disks.properties.
disks=disks.properties
if [ -e disks.away ]; then disks=disks.away; fi # Health can also change during an outage.
case $1 in
  degrade) echo "$2=rebuilding" >>"$disks" ;;
  recover) echo "$2=online" >>"$disks" ;;
  degrade-storage) touch path-degraded ;;
  recover-storage) rm -f path-degraded ;;
  disconnect-backend) mv disks.properties disks.away ;;
  reconnect-backend) mv disks.away disks.properties ;;
  delete-on-backend) grep -v "^$2=" "$disks" >disks.next && mv disks.next "$disks" ;;
  cut-data-path) touch path-down ;;
  restore-data-path) rm -f path-down ;;
  *) echo "faults.sh: ignoring the unknown action $1" >&2 ;;
esac
