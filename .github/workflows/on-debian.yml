# Runs a command in a checkout on Debian, whose servers the tests are written for. The other workflows call it.
name: On Debian

on:
  workflow_call:
    inputs:
      name:
        description: Names the logs that are kept.
        required: true
        type: string
      command:
        required: true
        type: string
      minutes:
        required: true
        type: number

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.minutes }}
    container:
      image: debian:bookworm
      # The tests kill processes, which an init has to reap, and they make namespaces and mounts.
      options: --init --privileged --shm-size=1g
    env:
      LANG: C.UTF-8
    steps:
      - name: Install Git and other tools
        run: |
          apt-get update -qq
          DEBIAN_FRONTEND=noninteractive apt-get install -qq --no-install-recommends bzip2 ca-certificates curl git procps unzip
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the tests of compatibility build earlier commits
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - id: newer
        if: ${{ inputs.name == 'newer-jdk' }}
        uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 27
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
      - name: Install the Maven of the wrapper
        run: |
          home=$(HOME=/root ./mvnw -B -version | sed -n 's/^Maven home: //p')
          echo "$home/bin" >>"$GITHUB_PATH"
      - name: Run with Java 25
        env:
          COMMAND: ${{ inputs.command }}
          NEWER_JAVA_HOME: ${{ steps.newer.outputs.path }}
        # Maven takes its home from the user's entry, and the scripts from HOME, which the runner sets to another directory.
        run: HOME=/root bash -euc "$COMMAND"
      - if: ${{ always() }}
        uses: actions/upload-artifact@v7
        with:
          name: logs-${{ inputs.name }}
          path: |
            target/verify
            **/target/failure-logs
            **/surefire-reports/*.txt
            **/target/tck
