# npx lightcone simulate cart --scenario examples/cart/offline.yaml
scenario: 1
name: cart-offline
about: "A phone is offline for a minute, and all three devices change the cart."
target: cart
nodes: [phone, laptop, tablet]
# Devices forward single changes out of order, and their whole state only every 10 seconds, so the run needs time to settle.
settings: { sync: relay, exchangeMs: 500 }
workload:
  kind: kv
  clients: 3
  operations: 200
  keys: 2
  readShare: 0
  ratePerSecond: 2
faults:
  - { fault: partition, shape: isolate, node: phone, atMs: 10000, forMs: 60000 }
  - { fault: kill, node: laptop, atMs: 30000, forMs: 5000 }
durationMs: 300000
checks:
  - check: strong-eventual-consistency
  - check: convergence
seed: 1
