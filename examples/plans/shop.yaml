# npx lightcone plan examples/plans/shop.yaml
plan: 1
name: shop
protocol: raft
nodes: { frankfurt: 2, virginia: 2, singapore: 1 }
clients: { frankfurt: 60, virginia: 30, singapore: 10 }
needs:
  writeMs: 250
  survives: region
data:
  - { name: orders, kind: money }
  - { name: stock, kind: stock, requestsPerSecond: 1000, popularity: 0.01, items: 10000, oversoldItemCost: 25 }
  - { name: carts, kind: cart, conflicts: merge }
  - { name: reviews, kind: feed }
