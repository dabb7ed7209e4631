import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { usualPortOfService } from './usual-port.ts';

it.each([
  ['application.properties', 'management.server.port=9000\nserver.port = 8085', 8085],
  ['application.yml', 'server.port: 8085', 8085],
  ['application.yaml', `spring:\r\n  port: 6379\r\nserver:\r\n  # The shop\r\n\r\n  address: ::\r\n  port: \${HTTP_PORT:8085}`, 8085],
  ['application.yml', 'server:\n  address: ::\nredis:\n  port: 6379', undefined],
])("Spring's %s with %j has the usual port %s", (name, text, port) => {
  const cwd = mkdtempSync(join(tmpdir(), 'lightcone-port-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  mkdirSync(join(cwd, 'src/main/resources'), { recursive: true });
  writeFileSync(join(cwd, 'src/main/resources', name), text);
  expect(usualPortOfService({ file: 'java', args: ['-jar', 'shop.jar'], cwd }, {})).toBe(port);
});
