/** Reads the commands of a POSIX shell, and the arguments of the programs that only start other programs. It runs nothing. */
export { parseDotenvCommand, parseManagerCommand, parseOptions } from './launchers.ts';
export { isLiteral, isRedirection, parseScript, type ShellCommand, splitAssignments, unquote, wordsOfCommands } from './syntax.ts';
