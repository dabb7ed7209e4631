/**
 * The alerts that receivers believe to fire, in a file, so that the next process can resolve them. The file is replaced as a whole,
 * and exists only while there are such alerts.
 */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { LightconeError } from '../../../base/core/index.ts';
import { writeAtomicallySync } from '../../../base/node/write-atomically-sync.ts';
import { object } from '../systems/ask-json.ts';
import type { Alert } from './alert.ts';

const FORMAT = 1;

const isText = (value: unknown): boolean => typeof value === 'string';
const isTime = (value: unknown): boolean => typeof value === 'number' && !Number.isNaN(new Date(value).getTime());

function isAlert(value: unknown): value is Alert {
  const { name, cluster, severity, labels, sentence, evidence, startsMs, endsMs, link } = object(value);
  return (
    [name, cluster, sentence, link].every(isText) &&
    (severity === 'page' || severity === 'ticket') &&
    labels === object(labels) &&
    Object.values(object(labels)).every(isText) &&
    Array.isArray(evidence) &&
    evidence.every(isText) &&
    isTime(startsMs) &&
    (endsMs === null || isTime(endsMs))
  );
}

/** Empty if there is no file. Throws LC_FILE if it cannot be read, or holds something else. */
export function readAlerts(path: string): readonly Alert[] {
  let reason = 'it is not a file of open alerts';
  try {
    const { openAlerts: format, alerts } = object(JSON.parse(readFileSync(path, 'utf8')));
    if (format === FORMAT && Array.isArray(alerts) && alerts.every(isAlert)) return alerts;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT') return [];
    reason = code ?? reason;
  }
  throw new LightconeError('LC_FILE', `${path} cannot be read: ${reason}`, { path });
}

/** Throws the errors of the disk. */
export function writeAlerts(path: string, alerts: readonly Alert[]): void {
  if (alerts.length === 0) {
    rmSync(path, { force: true });
    return;
  }
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  const text = `${JSON.stringify({ openAlerts: FORMAT, alerts })}\n`;
  const temporary = `${path}.${process.pid}.tmp`;
  writeAtomicallySync(path, (fd) => writeFileSync(fd, text), { temporary, mode: 0o600, directorySync: 'if possible' });
}
