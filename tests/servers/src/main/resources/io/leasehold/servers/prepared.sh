# shellcheck shell=sh
# Precedes the script of each SQL server, whose data directory is $0.

# Fills the data directory from the archive for the version $1. If there is none, runs the command that follows, and archives its result.
fill_data() {
  archive=${PREPARED:?}-$(echo "$1 $(id -u)" | cksum | cut -d ' ' -f 1).tar
  shift
  if [ -f "$archive" ]; then
    mkdir "$0"
    tar -xpf "$archive" -C "$0"
  else
    "$@"
    tar -cf "$archive.$$" -C "$0" .
    mv -f "$archive.$$" "$archive" # another server may start at the same time, and must not find half an archive
  fi
}

