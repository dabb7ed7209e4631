export { parseArguments } from './shell/arguments.ts';
export { parseTime } from './shell/duration.ts';
export { verbHelp } from './shell/help.ts';
export { run } from './shell/main.ts';
export { main } from './shell/process-io.ts';
export { defaultExportOf } from './shell/user-module.ts';
export { loaded, verbs } from './shell/verbs.ts';
export { protocolNamed, protocolNames } from './simulate/protocols.ts';
