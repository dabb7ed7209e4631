/** Lightcone runs these commands against temporary databases, and looks for races: npx lightcone check ./lightcone/program.mjs */
import { defineProgram } from 'lightcone/programs';

export default defineProgram({
  services: {
    web: {
      command: 'node server.js --token "$SECRET_ARGUMENT_3"',
      cwd: new URL('../', import.meta.url),
      port: 4817,
      nodes: 2,
    },
  },
  databases: ['postgres'],
  // Your databases and variables, which git ignores. `record --from` renews them.
  copy: new URL('../.lightcone/private/copy', import.meta.url),

  // Each request of `lightcone record` that changed data is an operation. `skip` leaves some out by name.
  recording: { file: new URL('../.lightcone/private/program.recording.har', import.meta.url), skip: [] },
  // Further operations, written by hand.
  operations: {},
});
