export default {
  command: 'php -S 127.0.0.1:$PORT index.php',
  databases: ['mysql'],
  setup: './schema.sql',
  faults: [],
  operations: {
    enrol: ({ url, id }) => fetch(url, { method: 'POST', body: new URLSearchParams({ student: `student-${id}` }) }),
  },
};
