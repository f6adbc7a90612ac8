name: rlock
description: Hold a lock on Redis or Valkey from this step to the end of the job
branding: {icon: lock, color: gray-dark}
inputs:
  key:
    description: The name of the lock, or several names, one a line
    required: true
  url:
    description: The server; by default RLOCK_URL, or the host's configuration file
    default: default
  wait:
    description: Give up after this time, such as 20m; by default never
  ttl:
    description: The length of the lease, which rlock renews; by default RLOCK_TTL, or 2m
  note:
    description: What waiters see; by default the repository, the job and the run
  options:
    description: >-
      Further options of rlock: -s, -j, --fence, --supersede, --prefix, --max-run, --kill-after,
      and those for the server
  download:
    description: The URL of the static rlock binary; by default rlock comes from PATH, or from this repository's release
  sha256:
    description: The SHA-256 checksum of that binary
outputs:
  key:
    description: The name of the first lock
  slot:
    description: With -j, the number of the slot
  fence:
    description: With --fence, the fencing token
runs:
  using: node24
  main: src/action/main.mjs
  post: src/action/post.mjs
