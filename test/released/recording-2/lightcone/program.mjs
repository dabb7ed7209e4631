/** Lightcone runs these commands against temporary databases, and looks for races: npx lightcone check ./lightcone/program.mjs */
import { defineProgram } from 'lightcone/programs';

export default defineProgram({
  services: {
    web: {
      entry: new URL('../server.js', import.meta.url),
      cwd: new URL('../', import.meta.url),
      envFile: new URL('../.env.example', import.meta.url),
      nodes: 2,
    },
  },
  databases: ['postgres'],
  // These steps run once, and reach only the temporary databases.
  setup: [new URL('../schema.sql', import.meta.url)],

  // Each request of `lightcone record` that changed data is an operation. `skip` leaves some out by name.
  recording: { file: new URL('program.recording.har', import.meta.url), skip: [] },
  // Further operations, written by hand.
  operations: {},
});
