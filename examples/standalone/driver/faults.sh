# Breaks and repairs disks for the conformance command. Run it in the folder of disks.properties.
disks=disks.properties
if [ -e disks.away ]; then disks=disks.away; fi # Health can also change during an outage.
case $1 in
  degrade) echo "$2=rebuilding" >>"$disks" ;;
  recover) echo "$2=online" >>"$disks" ;;
  disconnect-backend) mv disks.properties disks.away ;;
  reconnect-backend) mv disks.away disks.properties ;;
  *) echo "faults.sh: unknown action $1" >&2 && exit 2 ;;
esac
