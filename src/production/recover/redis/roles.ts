/** Stores the roles of the servers in their configuration files and checks them, or tells the operator which lines to change. */
import { LEFT_TO_DO } from '../journal.ts';
import { refusal } from '../situation.ts';
import type { Step, StepContext } from '../step.ts';
import { findEditRisk, hasStoredRole, primaryIn, storeRole } from './config-file.ts';
import { settingsBeforeFence } from './fence.ts';
import { priorityBeforeSwitch } from './sentinels.ts';
import type { Server } from './server.ts';

export const STORE_ROLES_YOURSELF = 'add --manual-roles, and give each server its new role yourself before it restarts';
export const MANUAL_ROLES_GIVEN = 'you gave --manual-roles';
const taskKey = ({ node }: Server): string => `${LEFT_TO_DO}role of ${node}`;

/** What gives a server its role after a restart. */
export type RoleSource = 'file' | 'sentinel' | 'operator';

/** The edit that stores a role. `primary` is `HOST PORT` for a replica, and null for the winner. */
export async function describeEdit(server: Server, primary: string | null): Promise<string> {
  const { config_file: file } = await server.info();
  const place = file === '' ? 'its command line' : `${file}, its included files and its command line`;
  const removal = `before ${server.node} restarts, remove every replicaof and slaveof from ${place}`;
  if (primary === null) return `${removal}, or it becomes a replica and may LOSE ITS DATA`;
  const login = (await server.setting('masterauth')) ? ' with its current masteruser and masterauth' : '';
  return `${removal}, and add \`${file === '' ? '--' : ''}replicaof ${primary}\`${login}, or its old role returns`;
}

/**
 * Up to release 46d25837, a resync began with CONFIG REWRITE, which also stored the fence and the priority that a failover needed.
 * Returns the lines that override them, if such a recovery is resumed.
 */
function findRestoringLines(context: StepContext, server: Server): readonly string[] {
  if (context.recall(`rewrote the file of ${server.node}`) !== true) return [];
  const priority = priorityBeforeSwitch(context, server);
  const settings = { ...settingsBeforeFence(context, server), ...(priority === undefined ? {} : { 'replica-priority': priority }) };
  return Object.entries(settings).map(([name, value]) => `${name.replace('slave', 'replica')} ${value}`);
}

function describeLeftovers(lines: readonly string[]): string {
  const quoted = lines.map((line) => `\`${line}\``).join(', ');
  return lines.length === 0 ? '' : `. Its file may have kept temporary settings, such as the fence, so end it with ${quoted}`;
}

const refusalToStore = ({ node }: Server, reason: string): Error =>
  refusal(`the role of ${node} is not stored, because ${reason}: correct that, or ${STORE_ROLES_YOURSELF}`);

/** A risk that the first step has not seen, as in the journal of an older release, does not stop the recovery: the edit is printed. */
export async function persistRole(context: StepContext, server: Server, roles: RoleSource): Promise<void> {
  const risk = roles === 'operator' ? MANUAL_ROLES_GIVEN : await findEditRisk(server);
  const restoring = findRestoringLines(context, server);
  const failure = risk ?? (await storeRole(server, restoring));
  if (failure === null) {
    if (context.recall(taskKey(server)) !== undefined) context.remember(taskKey(server), null);
    return;
  }
  if (risk === null && roles === 'file') throw refusalToStore(server, failure);
  const edit = `${await describeEdit(server, primaryIn(await server.info()))}${describeLeftovers(restoring)}`;
  if (context.recall(taskKey(server)) === edit) return;
  context.say(`The role of ${server.node} is not stored, because ${failure}. TO DO: ${edit}.`);
  context.remember(taskKey(server), edit);
}

/** The winner's role is stored before any server depends on it. */
export const checkFilesStep = (losing: readonly Server[], kept: readonly Server[]): Step => ({
  id: 'check the configuration files',
  title: 'Check that the configuration files can be edited, and store the roles of the side that is kept',
  undo: 'unneeded',
  async run(context) {
    const unstored: Server[] = [];
    for (const server of kept) if (!(await hasStoredRole(server))) unstored.push(server);
    // A doubt about any server leaves every file alone.
    for (const server of [...losing, ...unstored]) {
      const risk = await findEditRisk(server);
      if (risk !== null) throw refusalToStore(server, risk);
    }
    for (const server of unstored) await persistRole(context, server, 'file');
  },
});
