/** The review of a recovery, made from its journal, as Markdown and as a page. */
import { audit, type PlanInput, parsePlan } from '../../production/plan/index.ts';
import {
  type HeldTransaction,
  type Journal,
  type JournalRecord,
  LEFT_TO_DO,
  type Prevention,
  printable,
  type RecoverableCluster,
  type RecoveryFolder,
  type RecoveryPlan,
  type SavedWrites,
  type ShownWrite,
  savedRecoveryActions,
} from '../../production/recover/index.ts';
import { shellWord } from '../../verdicts/report/index.ts';
import { counted } from '../shell/report.ts';
import { type Section, sectionsAsMarkdown } from '../shell/sections.ts';
import { sectionsAsHtml } from '../shell/sections-html.ts';
import { forkPicture } from './fork-picture.ts';
import { evidenceLines, sidesSection, undoInWords } from './plan-report.ts';

/** The rules of `plan audit` that are about quorums. The others need facts that the servers do not know, such as their places. */
const QUORUM_RULES: readonly string[] = ['acknowledged-writes-at-risk', 'one-node-stops-it', 'even-number-of-voters'];
const LONGEST_TEXT = 400;

const shown = (text: string): string => printable(text.length > LONGEST_TEXT ? `${text.slice(0, LONGEST_TEXT)}...` : text);

const writesIn = ({ counts }: SavedWrites): number => counts.flatMap(({ writes }) => Object.values(writes)).reduce((a, b) => a + b, 0);

function contentsOf(saved: SavedWrites): string {
  const writes = counted(writesIn(saved), 'write');
  if (saved.transactions === undefined || saved.transactions.all === 0) return `${writes}, ${counted(saved.conflicts, 'conflict')}`;
  return `${writes} in ${counted(saved.transactions.all, 'transaction')}, of which ${saved.transactions.held} held back`;
}

/** What was saved of each loser, and what to do with it. */
export function savedSections({ journal, files }: RecoveryFolder): readonly Section[] {
  const { kept } = journal;
  const command = (verb: string): string => `npx lightcone recover ${verb} ${shellWord(files.folder)}`;
  const saves = journal.saved.map((record) => ({
    title: `Saved ${kept.includes(record) ? '' : 'earlier '}from ${record.saved.node}: ${contentsOf(record.saved)}`,
    lines: [
      ...record.saved.gaps.map((gap) => `Only in the full copy: ${shown(gap)}.`),
      ...record.saved.files.map(({ path, use }) => `${files.path(path)}: ${use}.`),
    ],
  }));
  const copies = kept.flatMap((record) => (record.type === 'copied' ? [record.copy] : []));
  const mayReapply = savedRecoveryActions[journal.plan?.system ?? '']?.reapply !== undefined;
  const taskKeys = journal.records.flatMap((record) => (record.type === 'fact' && record.key.startsWith(LEFT_TO_DO) ? [record.key] : []));
  const tasks = [...new Set(taskKeys)].flatMap((key) => journal.recall<string | null>(key) ?? []);
  const next = [
    ...tasks.map((task) => `Warning: ${printable(task)}.`),
    ...copies.map(
      ({ node, path }) =>
        `The verified copy of ${node} is ${files.path(path)}. To read it: ${command('open')}${copies.length > 1 ? ` ${node}` : ''}`,
    ),
    ...(mayReapply && journal.lastSaved.some(({ saved }) => (saved.transactions?.all ?? 0) > 0)
      ? [`To see which transactions fit the winner now, and to put them back: ${command('reapply')}`]
      : []),
  ];
  return [...saves, ...(next.length === 0 ? [] : [{ title: 'What to do next', lines: next }])];
}

/** One line of the table for each field, with the first line naming the row. */
function sideBySide({ place, key, change, conflict, loser, winner }: ShownWrite): readonly (readonly string[])[] {
  const value = (row: ShownWrite['loser'], name: string): string =>
    row === null ? '(absent)' : row[name] === null ? 'NULL' : (row[name] ?? '');
  const fields = Object.keys({ ...loser, ...winner });
  return (fields.length === 0 ? [''] : fields).map((name, i) =>
    [
      i === 0 ? `${place}: ${key}` : '',
      i === 0 ? `${change}${conflict === null ? '' : `; ${conflict}`}` : '',
      loser !== null && winner !== null && loser[name] !== winner[name] ? `${name} (differs)` : name,
      value(loser, name),
      value(winner, name),
    ].map(shown),
  );
}

function heldSection({ title, reason, writes, writeCount }: HeldTransaction, loser: string, winner: string): Section {
  const table = { head: ['row', 'change', 'field', `loser ${loser}`, `winner ${winner}`], rows: writes.flatMap(sideBySide) };
  const more = writeCount > writes.length ? [`The saved files have ${counted(writeCount - writes.length, 'more write')} of it.`] : [];
  return {
    title: shown(title),
    isDetail: true,
    ...(writes.length === 0 ? {} : { table }),
    lines: [`Held back: ${shown(reason)}.`, ...more],
  };
}

function detailSections(saved: SavedWrites, winner: string): readonly Section[] {
  const { node, held = [], transactions } = saved;
  const kinds = [...new Set(saved.counts.flatMap(({ writes }) => Object.keys(writes)))];
  const counts = saved.counts.map(({ place, writes }) => [shown(place), ...kinds.map((kind) => String(writes[kind] ?? 0))]);
  const conflicts = held.length > 0 ? [] : saved.examples.map(({ place, key, reason }) => [place, key, reason].map(shown));
  const more = saved.conflicts - conflicts.length;
  const summary = `${transactions?.held} of ${counted(transactions?.all ?? 0, 'transaction')} are held back. Those that wrote the same row form a group.`;
  const sections: readonly Section[] = [
    held.length > 0
      ? { title: `Conflicts of ${node}`, lines: [summary, `Groups shown below: ${held.length}. The saved files have all.`] }
      : {
          title: `Conflicts of ${node}`,
          table: { head: ['place', 'key', 'reason'], rows: conflicts },
          lines: more > 0 ? [`The saved files have ${more} more.`] : [],
        },
    ...held.map((one) => heldSection(one, node, winner)),
    { title: `Writes of ${node}`, table: { head: ['place', ...kinds], rows: counts } },
  ];
  return sections.filter(({ table }) => table?.rows.length !== 0);
}

function eventOf(record: JournalRecord): string | null {
  switch (record.type) {
    case 'plan':
      return `Decided to keep ${record.plan.keep}`;
    case 'begin':
      return `Began: ${record.step}`;
    case 'said':
      return record.text;
    case 'failed':
    case 'outdated':
      return `${record.type === 'failed' ? 'Stopped in' : 'To be repeated'}: ${record.step} (${record.text})`;
    case 'undone':
      return `Undone: ${record.step}`;
    default:
      return null;
  }
}

function timeline({ records }: Journal): Section {
  const rows = records.flatMap((record) => {
    const event = eventOf(record);
    return event === null ? [] : [[record.at.replace('T', ' ').replace('Z', ''), shown(event)]];
  });
  return { title: 'Timeline', table: { head: ['time (UTC)', 'event'], rows } };
}

function actions({ records }: Journal): Section {
  const rows = records.flatMap((record, i) => {
    if (record.type !== 'done') return [];
    const begin = records.slice(0, i).findLast((earlier) => earlier.type === 'begin');
    const seconds = (Date.parse(record.at) - Date.parse(begin?.at ?? record.at)) / 1000;
    return [[begin?.title ?? record.step, undoInWords(begin?.undo ?? ''), seconds.toFixed(1)]];
  });
  return { title: 'Actions', table: { head: ['action', 'undo', 'seconds'], rows } };
}

function preventionSection({ advice, found, proposed }: Prevention): Section {
  const findings = (input: PlanInput): string => {
    const all = audit(parsePlan(input, 'the review', () => '')).filter(({ rule }) => QUORUM_RULES.includes(rule.name));
    return all.length === 0 ? 'no finding about quorums' : all.map(({ rule, what }) => `${rule.name}: ${what}`).join('; ');
  };
  return {
    title: 'What would have prevented it',
    lines: [
      ...advice,
      `plan audit, of the settings that were found: ${findings(found)}.`,
      `plan audit, of the proposed settings: ${findings(proposed)}.`,
      'Put the real places of the servers into proposed.plan.json, and run `npx lightcone plan audit proposed.plan.json`.',
    ],
  };
}

/** Returns the path of the page. */
export async function writeReview(cluster: RecoverableCluster, folder: RecoveryFolder): Promise<string> {
  const { journal, files } = folder;
  const plan = journal.plan as RecoveryPlan;
  const saved = journal.kept.flatMap((record) => (record.type === 'saved' ? [record.saved] : []));
  const prevention = cluster.prevention(plan, (key) => journal.recall(key));
  const total = (count: (one: SavedWrites) => number): number => saved.map(count).reduce((a, b) => a + b, 0);
  const transactions = total((one) => one.transactions?.all ?? 0);
  const outcome =
    transactions === 0
      ? `${counted(total(writesIn), 'write')} saved, ${total(({ conflicts }) => conflicts)} of them in conflict`
      : `${counted(transactions, 'transaction')} saved, ${total((one) => one.transactions?.held ?? 0)} of them held back`;
  const headline = `Split brain ended: ${plan.keep} was kept; ${outcome}${total(({ gaps }) => gaps.length) === 0 ? '' : '; more may be only in a full copy'}.`;
  const sides = sidesSection(plan, cluster.system);
  const sections = [
    { ...sides, title: 'The fork', lines: [...(sides.lines ?? []), ...evidenceLines(plan)] },
    ...savedSections(folder),
    ...saved.flatMap((one) => detailSections(one, plan.keep)),
    preventionSection(prevention),
    actions(journal),
    timeline(journal),
  ];
  await files.writeText('proposed.plan.json', `${JSON.stringify(prevention.proposed, null, 2)}\n`);
  await files.writeText('review.md', `${sectionsAsMarkdown(headline, sections)}\n`);
  await files.writeText('review.html', sectionsAsHtml('recover', headline, sections, forkPicture(plan, cluster.system)));
  return files.path('review.html');
}
