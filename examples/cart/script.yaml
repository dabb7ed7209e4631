scenario: 1
name: cart-script
about: a phone adds milk offline while a laptop removes it
target: cart
nodes: [phone, laptop]
durationMs: 4000
script:
  - { atMs: 300, node: laptop, f: add, key: milk }
  - { atMs: 1200, node: phone, f: add, key: milk }
  - { atMs: 1400, node: laptop, f: remove, key: milk }
  - { atMs: 3000, node: phone, f: read }
faults:
  - { fault: partition, shape: isolate, node: phone, atMs: 1000, forMs: 1000 }
