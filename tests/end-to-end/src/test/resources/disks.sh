# Functions that make, break and repair mounts in the current folder.

memory() { mkdir -p "$1" && mount -t tmpfs -o "${2-rw}" tmpfs "$1"; }
bind() { mkdir -p "$1" "$2" && mount -o "bind${3+,$3}" "$1" "$2"; } # <source> <target> [option]

disk() { # <name> <type> [options]: a sparse image, for which a tmpfs plays the thin pool
  memory "$1.pool" size=400m
  truncate --size=320M "$1.pool/image"
  mkfs --type "$2" -q "$1.pool/image"
  mkdir -p "$1"
  mount -o "${3-rw}" "$1.pool/image" "$1"
}

overlay() { # <base> <name>
  mkdir -p "$1"/{lower,upper,work} "$2"
  mount -t overlay -o "lowerdir=$1/lower,upperdir=$1/upper,workdir=$1/work" overlay "$2"
}

mirror() { # <name>: a btrfs RAID 1 on the images NAME.1 and NAME.2
  for image in "$1".{1,2}; do
    truncate --size=320M "$image"
    losetup --find --show "$image" >"$image.loop"
  done
  mkfs.btrfs -q -d raid1 -m raid1 "$(<"$1.1.loop")" "$(<"$1.2.loop")"
  mount --mkdir -o "device=$(<"$1.2.loop")" "$(<"$1.1.loop")" "$1"
}

fill() {
  for _ in 1 2 3; do # Delayed allocation returns some space after each sync.
    cat /dev/zero >>"$1/filler" || sync -f "$1"
  done
}

exhaust_pool() {
  fallocate --dig-holes "$1.pool/image"
  fill "$1.pool"
  for round in 1 2 3; do # The kernel notices only when it writes.
    mkdir "$1/$round" && head -c 8M /dev/urandom >"$1/$round/data" || true
    sync -f "$1" || true
  done
}

shut_down() { xfs_io -x -c shutdown "$1"; }
ext4_error() { echo test >"/sys/fs/ext4/$(basename "$(findmnt -no SOURCE "$PWD/$1")")/trigger_fs_error"; }

repair() {
  rm -f "$1.pool/filler"
  umount "$1"
  if [[ "$(blkid -p -o value -s TYPE "$1.pool/image")" == ext4 ]]; then
    e2fsck -fy "$1.pool/image" || (($? == 1))
  fi
  mount "$1.pool/image" "$1"
}

fuse() { # <name> [seconds [flag]]. With a long attribute cache, stat alone would miss a dead daemon.
  mkdir -p "$1" "$1.source"
  bindfs -f -o "attr_timeout=${2-600}" "${@:3}" "$1.source" "$1" &>"$1.log" &
  echo $! >"$1.pid"
  until mountpoint -q "$1"; do kill -0 $!; sleep 0.05; done
}

scripted_fuse() { # <name> <source> [type]
  mkdir -p "$1"
  script "$1"
  exec 3<>/dev/fuse
  mount -ci -t "${3-fuse}" -o fd=3,rootmode=40000,user_id=0,group_id=0 "$2" "$PWD/$1"
  java -cp "$(dirname "$0")/../../../target/test-classes" io.github.csihealth.endtoend.ScriptedFuse "$1.rule" <&3 &>>"$1.log" &
  echo $! >"$1.pid"
  stat "$1" # Waits for the daemon.
}

script() { echo "${2-}" >"$1.new" && mv "$1.new" "$1.rule"; } # <name> [rule]
failing_fuse() { scripted_fuse "$1" failing && script "$1" ".* $2"; } # <name> <errno>

signal() { kill "-$1" "$(<"$2.pid")"; }

kill_daemon() {
  signal KILL "$1"
  rm "$1.pid"
}

device() { # <name> <image> [size]: a raw block volume
  head -c "${3-1M}" /dev/urandom >"$2"
  losetup --find --show "$2" >"$1.loop"
  touch "$1"
  mount --bind "$(<"$1.loop")" "$1"
}

format() { mkfs.ext4 -q "$(<"$1.loop")" && mount --mkdir "$(<"$1.loop")" "$2"; } # <device> <mount point>
resize() { truncate --size="$3" "$2" && losetup --set-capacity "$(<"$1.loop")"; }

exists() { # <path>: also if it is a dead mount, on which stat fails
  [[ -e "$1" || "$(LC_ALL=C stat "$1" 2>&1)" == *"not connected" ]]
}

publish() { # <name> <target>
  ! exists "$2" || return 0
  if [[ -b "$1" ]]; then touch "$2"; else mkdir -p "$2"; fi
  mount -c --bind "$1" "$2"
}

unpublish() { # <target>: neither lazy nor forced, and without a stat, which could hang
  umount -ci "$1" && rm -d "$1"
}

detach() {
  # The kubelet stacks a loop device of its own on a raw block volume.
  losetup -nO NAME --associated "$(<"$1.loop")" | xargs -r losetup --detach
  losetup --detach "$(<"$1.loop")"
  rm "$1.loop"
}

clean_up() {
  shopt -s nullglob
  for file in *.pid; do # A daemon exits when it is unmounted, and its ID may be reused.
    [[ "$(readlink "/proc/$(<"$file")/fd/1")" != "$PWD/${file%.pid}.log" ]] || kill_daemon "${file%.pid}"
  done
  for file in *.loop; do detach "${file%.loop}"; done
  umount --lazy "$PWD"
}
