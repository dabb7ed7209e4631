/** Its operations are the requests in program.recording.har: npx lightcone record ./examples/polls/program.mjs */
export default {
  entry: './server.mjs',
  nodes: 2,
  databases: ['postgres'],
  setup: ['./schema.sql'],
  faults: [],
};
