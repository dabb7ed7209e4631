/**
 * The simulator's files whose stack frames are recognised by the name of the file. The build merges all other files into chunks,
 * whose frames only show the layer (`simulated-runner/runtime/`), so code that looks for a file must take its pattern from here.
 */
export const FRAME_FILES = {
  /** Starts the code of a service. The frames below it are those of the test runner. */
  nodeOfProgram: /simulated-runner[\\/]run[\\/]node-of-program\.[jt]s/,
  /** These call the user's operations, `prepare` and `check`. */
  callers:
    /simulated-runner[\\/](?:run[\\/](?:operations[\\/](?:attempt|clients|final-check)|preparation[\\/]run-prepare)|runtime[\\/]process[\\/](?:node-internals|life))\.[jt]s/,
  /** The user's operations call these. */
  clients: /experiments[\\/]client[\\/]|simulated-runner[\\/](?:run[\\/]operation\.|databases[\\/](?:\w+[\\/])?queries\.)/,
} as const;
