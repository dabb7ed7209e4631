export default {
  command: 'go run main.go',
  databases: ['postgres'],
  setup: './schema.sql',
  // Debian's package of lib/pq.
  env: { GO111MODULE: 'off', GOPATH: '/usr/share/gocode' },
  faults: [],
  operations: { withdraw: ({ url }) => fetch(`${url}/withdrawals`, { method: 'POST' }) },
};
