# Runs each step of ./verify release on a machine of its own, so that no slow test fails unnoticed.
name: Release steps

on:
  schedule:
    - cron: '17 2 * * 0'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  step:
    strategy:
      fail-fast: false
      matrix:
        step: [build, scripts, servers, slow, simulation, capacity, newer-jdk, consumers, upgrade, package, bundle, documents]
    uses: ./.github/workflows/on-debian.yml
    with:
      name: ${{ matrix.step }}
      command: build/install-servers ${{ matrix.step }} && ./verify release ${{ matrix.step }}
      minutes: 240

  provider:
    strategy:
      fail-fast: false
      matrix:
        provider: [local, etcd, zookeeper, dynamodb, s3, azure-blob, kubernetes, redis, jdbc, mongodb, raft]
    uses: ./.github/workflows/on-debian.yml
    with:
      name: provider-${{ matrix.provider }}
      command: build/install-servers provider-${{ matrix.provider }} && ./verify provider ${{ matrix.provider }}
      minutes: 240
