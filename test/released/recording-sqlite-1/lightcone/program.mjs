/** Lightcone runs these commands against temporary databases, and looks for races: npx lightcone check ./lightcone/program.mjs */
import { defineProgram } from 'lightcone/programs';

export default defineProgram({
  services: { web: { command: 'python3 server.py', cwd: new URL('../', import.meta.url), nodes: 1 } },

  // Each request of `lightcone record` that changed data is an operation. `skip` leaves some out by name.
  recording: { file: new URL('../.lightcone/private/program.recording.har', import.meta.url), skip: [] },
  // Further operations, written by hand.
  operations: {},
});
