name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  phase:
    name: ${{ matrix.phase }}
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        phase: [static, virtual, compatibility, quick, slow, long, spec, release-tests, examples, chaos]
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the compatibility tests and the choice of release tests compare with earlier commits
          persist-credentials: false
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
      # The phases need different plugins, so each has its own cache.
      - uses: actions/cache@v6
        with:
          path: ~/.m2/repository
          key: maven-${{ matrix.phase }}-${{ hashFiles('pom.xml', '*/pom.xml', '*/*/pom.xml', '*/*/*/pom.xml') }}
          restore-keys: maven-${{ matrix.phase }}-
      # Tests mount disks and create network namespaces, which needs root. Maven would then use root's own repository.
      - name: .ci/run ${{ matrix.phase }}
        env:
          PHASE: ${{ matrix.phase }}
          BASE: ${{ github.event.pull_request.base.sha || github.event.before }}
        run: |
          mkdir -p "$HOME/.m2/repository"
          sudo --preserve-env env "PATH=$PATH" \
            "MAVEN_OPTS=-Dmaven.repo.local=$HOME/.m2/repository" .ci/run --no-skips "--base=$BASE" "$PHASE"
      - name: Print the output of the failed test classes
        if: failure()
        run: |
          grep -rlE --include='*.txt' '<<< (FAILURE|ERROR)!' . | while read -r report; do
            tail -v -n 500 "${report%.txt}-output.txt" || true
          done
      - name: Let the cache read the files that root has downloaded
        run: sudo chown -R "$(id -u):$(id -g)" "$HOME/.m2"
