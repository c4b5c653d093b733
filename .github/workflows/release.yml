name: Release checks

on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the upgrade test builds the last release
          persist-credentials: false
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
      # Each run has fresh seeds, and prints the command that repeats them.
      - run: sudo --preserve-env env "PATH=$PATH" .ci/run --release "--seed=$(date +%s)"
