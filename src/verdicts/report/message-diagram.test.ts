import { describe, expect, it } from 'vitest';
import { type DiagramEvent, messageDiagram } from './message-diagram.ts';

const message = (timeMs: number, from: string, to: string, text: string, lost = false): DiagramEvent => ({
  kind: 'message',
  timeMs,
  from,
  to,
  text,
  lost,
});

describe('a message diagram', () => {
  it('shows who said what to whom, what was lost, what nodes did and which faults struck', () => {
    const events: DiagramEvent[] = [
      { kind: 'fault', timeMs: 0, text: 'n3 cut off' },
      message(1.25, 'n1', 'n2', 'vote 2'),
      message(1.25, 'n1', 'n3', 'vote 2', true),
      message(4, 'n2', 'n1', 'granted'),
      { kind: 'note', timeMs: 4, node: 'n1', text: 'leads 2' },
    ];
    expect(`\n${messageDiagram(['n1', 'n2', 'n3'], events, 71).join('\n')}\n`).toMatchInlineSnapshot(`
      "
                       n1                  n2                  n3
          0.0 ms ~~ n3 cut off ~~           │                   │
          1.3 ms        │────── vote 2 ────►│                   │
                        │──────────────── vote 2 ─────────────╳─│
          4.0 ms        │◄──── granted ─────│                   │
                        ● leads 2           │                   │
      "
    `);
  });

  it('ends a very long text after three lines', () => {
    const lines = messageDiagram(['a', 'b'], [message(1, 'a', 'b', 'x'.repeat(500))], 60);
    expect([lines.length, lines.at(-1)]).toEqual([4, expect.stringMatching(/x…$/)]);
  });

  const all = (count: number): string[] => Array.from({ length: count }, (_, i) => `n${i + 1}`);
  const long = 'app t1 log 1/13 commit 13 [1:{"f":"write","key":0}]';

  it.each([
    [4, 80],
    [5, 80],
    [7, 80],
    [9, 80],
    [15, 80],
    [5, 120],
    [5, 200],
  ])('of %i nodes says every word within %i columns', (count, width) => {
    const nodes = all(count);
    const last = nodes.at(-1) as string;
    const events: DiagramEvent[] = [
      message(1, 'n1', 'n2', 'voteResp t1 rejected, has voted for n3'),
      message(2, 'n1', last, long, true),
      { kind: 'note', timeMs: 3, node: last, text: 'leader (term 1)' },
      { kind: 'fault', timeMs: 4, text: `partition {${nodes.join(', ')}} | {n1} and some more words about it` },
    ];
    const lines = messageDiagram(nodes, events, width);
    expect(Math.max(...lines.map((line) => line.length))).toBeLessThanOrEqual(width);
    const words = lines.join('').replaceAll(/[\s│]/g, '');
    for (const { text } of events as { text: string }[]) expect(words).toContain(text.replaceAll(' ', ''));
  });

  it('writes texts on the arrows where all of them fit there', () => {
    const events = [message(1, 'n1', 'n2', 'voteResp t1 rejected'), message(2, 'n5', 'n4', 'vote t1')];
    expect(messageDiagram(all(5), events, 200)[1]).toMatch(/│─+ voteResp t1 rejected ─+►│/);
    expect(messageDiagram(all(5), events, 80)[1]).toMatch(/│─+►│ .* voteResp t1 rejected$/);
  });
});
