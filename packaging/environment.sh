# shellcheck shell=sh
# What both launchers do to the environment before they start the JVM. The class JobEnvironment undoes it for the job.

# prepare_environment COMMAND: the first argument of leasehold. It also sets job_options, which are for the JVM.
# shellcheck disable=SC2034 # the launchers read job_options
prepare_environment() {
  job_options=
  case $1 in
  exec | elect | gate)
    # If /tmp is full, the JVM would warn of its file of counters, in the midst of the job's output.
    job_options=-XX:-UsePerfData
    # For the class OrphanReaper.
    [ $$ != 1 ] || job_options="$job_options --add-opens=java.base/java.lang=ALL-UNNAMED"
    save_environment || return 0
    save_descriptors
    # They are meant for the job.
    unset JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS
    ;;
  esac
  # Without a locale, or with one that is not installed, the JVM takes only ASCII in arguments and file names.
  case $(locale charmap 2>&1) in
  '' | ANSI_X3.4-1968 | US-ASCII | *' '*) export LC_ALL=C.UTF-8 ;;
  esac
}

# Saves the environment with which this shell was started: dash has since dropped names such as spring.profiles.active. It is saved in parts, because the
# kernel limits the size of a variable.
save_environment() {
  LEASEHOLD_ENVIRON=0
  for LEASEHOLD_ENVIRON_PART in $({ base64 -w 65536 </proc/$$/environ || env -0 | base64; } 2>/dev/null); do
    LEASEHOLD_ENVIRON=$((LEASEHOLD_ENVIRON + 1))
    export "LEASEHOLD_ENVIRON_$LEASEHOLD_ENVIRON=$LEASEHOLD_ENVIRON_PART"
  done
  export LEASEHOLD_ENVIRON
  [ "$LEASEHOLD_ENVIRON" -gt 0 ]
}

# Lists the descriptors above 2 that the JVM inherits: it cannot tell them from its own.
save_descriptors() {
  export LEASEHOLD_DESCRIPTORS=
  for descriptor in "/proc/$$/fd/"*; do
    descriptor=${descriptor##*/}
    if [ -e "/proc/$$/fd/$descriptor" ] && [ "$descriptor" -gt 2 ] && is_inherited "$descriptor"; then
      LEASEHOLD_DESCRIPTORS="$LEASEHOLD_DESCRIPTORS $descriptor"
    fi
  done
}

is_inherited() {
  while read -r field flags; do
    [ "$field" != flags: ] || return $(((flags & 02000000) != 0)) # O_CLOEXEC
  done <"/proc/$$/fdinfo/$1"
  return 1
}
