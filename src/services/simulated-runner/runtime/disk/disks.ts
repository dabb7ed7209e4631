/** The disks of the nodes of one run, in one folder of the host. Nothing of a run is there for the next one, or stays when this process ends. */
import { spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { getOrCreate, type NodeId } from '../../../../base/core/index.ts';
import { Disk } from './disk.ts';
import { memoryFolder } from './memory-folder.ts';

let folder: string | null = null;
const disks = new Map<NodeId, Disk>();

function madeFolder(): string {
  const made = mkdtempSync(join(memoryFolder() ?? tmpdir(), 'lightcone-disks-'));
  // It ends when this process does, in whatever way that happens: then its input is closed.
  const keeper = spawn('/bin/sh', ['-c', 'trap "" INT TERM HUP; read -r _; rm -rf "$0"', made], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  });
  keeper.on('error', () => process.once('exit', removeDisks));
  keeper.unref();
  Reflect.get(keeper.stdin, 'unref').call(keeper.stdin);
  return made;
}

/** After a run, or before one. */
export function removeDisks(): void {
  for (const disk of disks.values()) disk.close();
  disks.clear();
  if (folder !== null) rmSync(folder, { recursive: true, force: true });
}

/** The disk of a node, which outlives its processes. */
export function diskOf(id: NodeId): Disk {
  return getOrCreate(disks, id, () => {
    folder ??= madeFolder();
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    return new Disk(join(folder, String(id)));
  });
}
