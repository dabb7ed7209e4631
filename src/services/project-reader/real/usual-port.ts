/** The port at which a developer usually opens the service. Its front end, its links and its tests are likely to name that port. */
import { resolve } from 'node:path';
import type { Variables } from '../../definition/index.ts';
import type { Command } from '../../real-runner/index.ts';
import { textOfFile } from '../files.ts';

const DEFAULT_IN_CODE = /\bPORT\b['"\])]{0,3}\s*(?:\|\||\?\?|,|:-)\s*['"]?(\d{4,5})\b/;
const SPRING_SETTINGS = ['properties', 'yml', 'yaml'].map((ending) => `src/main/resources/application.${ending}`);
/** Matches `server.port` as a dotted key or as nested YAML. The value may be a placeholder with a default, as in `${PORT:8081}`. */
const SPRING_PORT = /^server(?:\.|:\r?\n(?:(?:[ #].*)?\r?\n)*? +)port *[=:] *['"]?(?:\$\{[\w.]+:)?(\d+)/m;
const PORTS_OF_SERVERS = [
  [/\b(next|nuxt|rails|puma)\b/, 3000],
  [/\b(manage\.py|artisan|gunicorn|uvicorn)\b/, 8000],
  [/\bflask\b/, 5000],
] as const;

/** `variables` are those of the project's own settings. */
export function usualPortOfService({ args, cwd }: Command, variables: Variables): number | undefined {
  const line = args.join(' ');
  const modules = [...args, ...line.split(' ')].filter((word) => /\.([cm]?[jt]s|py|rb)$/.test(word));
  const inCode = [line, ...modules.map((path) => textOfFile(resolve(cwd, path)))].map((text) => DEFAULT_IN_CODE.exec(text)?.[1]);
  const ofSpring = SPRING_SETTINGS.map((path) => SPRING_PORT.exec(textOfFile(resolve(cwd, path)))?.[1]);
  const ports = [variables.PORT, ...inCode, ...ofSpring, PORTS_OF_SERVERS.find(([pattern]) => pattern.test(line))?.[1]].map(Number);
  return ports.find((port) => Number.isInteger(port) && port >= 1024 && port < 65_536);
}
