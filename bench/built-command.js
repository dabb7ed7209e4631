/** The command from `dist`, as users run it. A checkout's own command first strips the types from the sources. */
const { main } = await import(new URL('../dist/cli/shell/process-io.js', import.meta.url).href);

await main(process.argv.slice(2));
