/** Lightcone runs these commands against temporary databases, and looks for races: npx lightcone check ./lightcone/program.mjs */
import { defineProgram } from 'lightcone/programs';

export default defineProgram({
  services: { web: { command: 'node server.js', cwd: new URL('../', import.meta.url), nodes: 2 } },
  // The project's own addresses and names. Any user and password are accepted.
  servers: { mysql: { databases: ['app'] } },
  databases: ['mysql', 'mongodb'],
  // Your databases and variables, which git ignores. `record --from` renews them.
  copy: new URL('../.lightcone/private/copy', import.meta.url),

  // Each request of `lightcone record` that changed data is an operation. `skip` leaves some out by name.
  recording: { file: new URL('../.lightcone/private/program.recording.har', import.meta.url), skip: [] },
  // Further operations, written by hand.
  operations: {},
});
