/** `lightcone simulate --explore` explores small clusters exhaustively, then takes random walks through larger ones. */
import { exitCodes } from '../../base/core/index.ts';
import type { ExploredPart, ProtocolExploration, Truncation } from '../../simulator/index.ts';
import type { Arguments } from '../shell/arguments.ts';
import { annotate, counted, figure, wrapped } from '../shell/report.ts';
import { rerunCommand } from '../shell/rerun.ts';
import type { Io } from '../shell/verb.ts';
import type { CalledProtocol } from './protocols.ts';

const STEPS_SHOWN = 40;
const PROGRESS_MS = 200;

/** Describes the limit that ended an incomplete part. */
const ended: { readonly [why in Truncation]: string } = {
  states: 'not all: it reached its limit of states',
  depth: 'not all: it reached its limit of depth',
  bytes: 'not all: its memory was full',
  expired: 'not all: the time ran out',
  'first violation': 'until the violation',
  sampling: 'on random paths',
};

function showPart(io: Io, { role, verdict, world, unique, generated, truncated, strategy }: ExploredPart): void {
  const word = verdict === 'unknown' && role === 'hunt' ? 'searched' : verdict.toUpperCase();
  const states = `${counted(unique, 'state')} (${figure(generated)} generated)`;
  const seen = truncated === null ? `all ${states}` : `${states}, ${ended[truncated]}`;
  const indent = ' '.repeat(13);
  io.out(`  ${word.padEnd(11)}${wrapped(`${world}${role === 'hunt' ? ` (${strategy})` : ''}:`, indent, io.width).trimStart()}`);
  io.out(wrapped(seen, indent, io.width));
}

/** States what the exploration has shown, and what it has not. */
function conclusion(name: string, { verdict, parts, properties, reason }: ProtocolExploration, interrupted: boolean): string {
  if (reason !== undefined) return `UNKNOWN    ${reason}`;
  const covered = parts.filter((part) => part.role === 'cover' && part.verdict === 'pass');
  const states = figure(covered.reduce((sum, { unique }) => sum + unique, 0));
  const all = `${properties.join(', ')} hold in every run within the bounds marked PASS, each where it is judged (${states} states)`;
  const beyond = parts.some(({ role }) => role === 'hunt')
    ? `. Beyond these bounds ${name} was only searched, and no violation was found`
    : '';
  if (verdict === 'pass') return `PASS       ${all}${beyond}`;
  const why = interrupted ? 'interrupted: ' : '';
  if (covered.length === 0) return `UNKNOWN    ${why}no violation was found, but not every state was visited`;
  return `UNKNOWN    ${why}${all}; the search of the other parts marked UNKNOWN did not finish`;
}

/** The smallest number of nodes that tolerates one Byzantine node. */
function survivesLiar(protocol: CalledProtocol): number {
  const { survivesLiars } = protocol.subject();
  return survivesLiars !== undefined && survivesLiars(3, {}) > 0 ? 3 : 4;
}

export function exploreProtocolOnce(
  protocol: CalledProtocol,
  args: Arguments,
  io: Io,
  limitMs: number,
  budget: { readonly states?: number; readonly walks?: number } = {},
): number {
  const nodes = args.integer('nodes') ?? protocol.exploredNodes ?? (protocol.tolerates === 'lies' ? survivesLiar(protocol) : 3);
  const seed = args.integer('seed') ?? 1;
  const mutant = args.text('mutant');
  const again = rerunCommand(['simulate', protocol.called], { explore: true, nodes, mutant, seed, until: args.text('until') });
  const json = args.has('json');
  if (!json)
    io.out(
      wrapped(
        `Exploring ${protocol.name}${mutant === undefined ? '' : `, mutant ${mutant}`}: ${counted(nodes, 'node')} (${protocol.explored}), seed ${seed}.`,
        '',
        io.width,
      ),
    );
  if (!json && protocol.tolerates === 'lies' && protocol.subject(mutant).survivesLiars?.(nodes, {}) === 0)
    io.out(`${counted(nodes, 'node')} tolerate no lying node: if one of them lies, a violation is expected.`);
  const startMs = io.nowMs();
  let done = 0;
  let toldMs = startMs;
  const found = protocol.explore({
    nodes,
    mutant,
    seed,
    ...budget,
    onPart: (part) => {
      done++;
      if (!json) showPart(io, part);
    },
    expired: () => {
      const nowMs = io.nowMs();
      if (nowMs - toldMs > PROGRESS_MS) {
        toldMs = nowMs;
        io.progress(`${counted(done, 'part')} done, ${((nowMs - startMs) / 1000).toFixed(0)} s`);
      }
      return nowMs - startMs > limitMs || io.signal.aborted;
    },
  });
  const { verdict, parts, violation, missed, reason } = found;
  const interrupted = io.signal.aborted && verdict === 'unknown';
  const exit = interrupted ? exitCodes.interrupted : exitCodes[verdict];
  if (json) {
    io.out(JSON.stringify({ verdict, reason, interrupted, parts, violation, missed, seed, rerun: again }, null, 2));
    return exit;
  }
  if (violation !== null) {
    io.out(`\nVIOLATION  ${violation.property}, after ${counted(violation.path.length - 1, 'action')}:`);
    const hidden = violation.path.length - STEPS_SHOWN;
    if (hidden > 0) io.out(`  (${hidden} earlier ones left out)`);
    for (const { action } of violation.path.slice(-STEPS_SHOWN)) io.out(`  ${action}`);
    io.out(wrapped(`=> ${violation.path.at(-1)?.state ?? ''}`, '  ', io.width));
    annotate(io, `lightcone simulate ${protocol.called} --explore`, violation.property);
  } else if (missed.length > 0) {
    io.out(`\nVIOLATION  ${missed.join(', ')}: in none of all the states of ${parts.at(-1)?.world ?? protocol.name}`);
    annotate(io, `lightcone simulate ${protocol.called} --explore`, missed.join(', '));
  } else io.out(wrapped(conclusion(protocol.name, found, interrupted), '', io.width));
  io.out(`In ${((io.nowMs() - startMs) / 1000).toFixed(1)} s. Seed ${seed}; again: ${again}`);
  return exit;
}
