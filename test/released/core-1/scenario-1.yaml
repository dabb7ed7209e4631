scenario: 1
name: incident
about: What lightcone watch saw of 127.0.0.1:23871 (n1), with calm times made short.
target: raft
nodes:
  - n1
seed: 1
durationMs: 9002
faults:
  - fault: kill
    node: leader
    atMs: 3000
    forMs: 3002
workload:
  kind: register
  clients: 6
  keys: 3
  operations: 451
  ratePerSecond: 50
  timeoutMs: 1000
checks:
  - check: linearizability
  - check: split-brain
