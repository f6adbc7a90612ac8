#!/usr/bin/env bats
# The table of endings (endings.bash) with local:, which has no --stop and cannot lose a lock.

load endings

setup() { rlock_setup; }

@test "a wrapped command keeps its local lock until its work has ended, however it ends" { on_this_host wrapped; }

@test "--signal-to main keeps the local lock until the work has ended, however it ends" { on_this_host main; }

@test "a string of -c keeps its local lock until its work has ended, however it ends" { on_this_host string; }

@test "a nested run keeps its local lock until its work has ended, however it ends" { on_this_host nested; }

@test "a section in bash keeps its local lock until its work has ended, however it ends" { on_this_host section_bash; }

@test "a section in dash keeps its local lock until its work has ended, however it ends" { on_this_host section_dash; }

@test "a Python block keeps its local lock until its work has ended, however it ends" { on_this_host python; }

@test "a GitLab job keeps its local lock until its work has ended, however it ends" { on_this_host gitlab; }
