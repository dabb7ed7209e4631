/**
 * Draws the messages between nodes as text: one column for each node, one row for each event, time from top to bottom.
 * An arrow stands at the time at which the message arrived or was lost. Its text is on the arrow if all texts fit there,
 * otherwise to the right of all nodes, on several lines if necessary. With very many nodes it is below the arrow. No
 * line is wider than requested.
 */
export type DiagramEvent =
  | {
      readonly kind: 'message';
      readonly timeMs: number;
      readonly from: string;
      readonly to: string;
      readonly text: string;
      readonly lost: boolean;
    }
  | { readonly kind: 'note'; readonly timeMs: number; readonly node: string; readonly text: string }
  | { readonly kind: 'fault'; readonly timeMs: number; readonly text: string }
  /** A client's request or the answer to it. */
  | { readonly kind: 'operation'; readonly timeMs: number; readonly text: string };

type Message = DiagramEvent & { readonly kind: 'message' };

const TIME_WIDTH = 11;

/** From 1,000 seconds on, milliseconds do not fit their column. */
const formatTime = (ms: number): string => (ms < 1e6 ? `${ms.toFixed(1)} ms` : `${(ms / 1000).toFixed(2)} s`);

/** The minimum distance between the columns of two nodes, so that an arrow is visible. */
const ARROW = 5;
/** The maximum distance from the times to the first node. Texts need the space on the right. */
const MARGIN = 7;
/** The maximum distance between two nodes if the arrows carry no texts. */
const WIDE = 16;
/** The minimum width for texts beside the nodes. With less space, texts go below their arrows. */
const BESIDE = 24;
/** The part of an arrow around its text: a dash and a space on each side. The arrow of a lost message ends earlier. */
const AROUND = 4;
const AROUND_LOST = 8;
/** Longer texts are cut off with an ellipsis. */
const MOST_LINES = 3;

/** Writes `text` over `row` from column `at`. */
function put(row: string[], at: number, text: string): void {
  for (let i = 0; i < text.length; i++) row[Math.max(0, at) + i] = text[i] as string;
}

/** Splits `text` into pieces of at most `width`, at spaces where possible. */
function folded(text: string, width: number): string[] {
  const lines: string[] = [];
  let rest = text;
  while (rest.length > width && lines.length < MOST_LINES - 1) {
    const space = rest.lastIndexOf(' ', width);
    const at = space > width / 2 ? space : width;
    lines.push(rest.slice(0, at));
    rest = rest.slice(at).trimStart();
  }
  return [...lines, rest.length <= width ? rest : `${rest.slice(0, width - 1)}…`];
}

class Canvas {
  readonly #nodes: readonly string[];
  readonly #width: number;
  /** The distance between the columns of two nodes. */
  readonly #step: number;
  /** The position of texts that are not on their arrows. null if all texts are on their arrows. */
  readonly #beside: number | null;

  constructor(nodes: readonly string[], events: readonly DiagramEvent[], width: number) {
    this.#nodes = nodes;
    this.#width = width;
    const inner = width - TIME_WIDTH;
    const count = Math.max(1, nodes.length);
    const longest = Math.max(1, ...nodes.map((name) => name.length));
    this.#step = Math.max(longest + 1, Math.floor(inner / count));
    if (events.every((event) => this.#fits(event))) {
      this.#beside = null;
      return;
    }
    const texts = events.map((event) => (event.kind === 'message' || event.kind === 'note' ? event.text.length : 0));
    const most = inner - count * Math.max(longest + 1, ARROW) - 1;
    const room = most < BESIDE ? 0 : Math.min(most, Math.max(BESIDE, ...texts));
    this.#step = Math.min(WIDE, Math.max(longest + 1, Math.floor((inner - room - (room === 0 ? 0 : 1)) / count)));
    this.#beside = room === 0 ? TIME_WIDTH : TIME_WIDTH + count * this.#step + 1;
  }

  /** Tells whether the event's text fits on its arrow, or to the right of its node. */
  #fits(event: DiagramEvent): boolean {
    if (event.kind === 'note') return this.#column(event.node) + 2 + event.text.length <= this.#width;
    if (event.kind !== 'message') return true;
    const room = Math.abs(this.#column(event.from) - this.#column(event.to)) - 1;
    return event.text.length + (event.lost ? AROUND_LOST : AROUND) <= room;
  }

  /** The position of a node's column. */
  #column(node: string): number {
    const index = this.#nodes.indexOf(node);
    return TIME_WIDTH + (index < 0 ? this.#nodes.length - 1 : index) * this.#step + Math.min(Math.floor(this.#step / 2), MARGIN);
  }

  head(): string {
    const row: string[] = [];
    for (const node of this.#nodes) put(row, this.#column(node) - Math.floor(node.length / 2), node);
    return this.#join(row);
  }

  #lifelines(timeMs: number | null): string[] {
    const row: string[] = [];
    if (timeMs !== null) put(row, 0, formatTime(timeMs).padStart(TIME_WIDTH - 1));
    for (const node of this.#nodes) put(row, this.#column(node), '│');
    return row;
  }

  #join(row: readonly string[]): string {
    return Array.from(row, (cell) => cell ?? ' ')
      .join('')
      .trimEnd();
  }

  rows(event: DiagramEvent, timeMs: number | null): string[] {
    if (event.kind === 'fault') return this.#across(`~~ ${event.text} ~~`, timeMs);
    if (event.kind === 'operation') return this.#across(`>> ${event.text} `, timeMs);
    const row = this.#lifelines(timeMs);
    const onArrow = this.#beside === null;
    if (event.kind === 'note') put(row, this.#column(event.node), onArrow ? `● ${event.text}` : '●');
    else this.#arrow(row, event, onArrow ? event.text : '');
    return this.#beside === null ? [this.#join(row)] : this.#texts(row, event.text, this.#beside);
  }

  /** A line of text across all nodes. */
  #across(text: string, timeMs: number | null): string[] {
    return folded(text, this.#width - TIME_WIDTH).map((line, i) => {
      const row = this.#lifelines(i === 0 ? timeMs : null);
      put(row, TIME_WIDTH, line);
      return this.#join(row);
    });
  }

  #texts(first: string[], text: string, at: number): string[] {
    const lines = folded(text, this.#width - at);
    const below = at === TIME_WIDTH;
    const rows = below ? [first, ...lines.map(() => [])] : lines.map((_, i) => (i === 0 ? first : this.#lifelines(null)));
    lines.forEach((line, i) => {
      put(rows[below ? i + 1 : i] as string[], at, line);
    });
    return rows.map((row) => this.#join(row));
  }

  #arrow(row: string[], event: Message, text: string): void {
    const [from, to] = [this.#column(event.from), this.#column(event.to)];
    const right = from < to;
    const [left, end] = right ? [from, to] : [to, from];
    const room = end - left - 1;
    const dashes = '─'.repeat(Math.max(0, text === '' ? room : room - text.length - 2));
    const half = Math.floor(dashes.length / 2);
    put(row, left + 1, text === '' ? dashes : `${dashes.slice(half)} ${text} ${dashes.slice(0, half)}`);
    if (event.lost) put(row, right ? end - 2 : left + 2, '╳');
    else put(row, right ? end - 1 : left + 1, right ? '►' : '◄');
  }
}

/** Lines of at most `width` columns, in the given order. */
export function messageDiagram(nodes: readonly string[], events: readonly DiagramEvent[], width = 100): string[] {
  const canvas = new Canvas(nodes, events, width);
  let shown = '';
  const rows = events.flatMap((event) => {
    const time = event.timeMs.toFixed(1);
    const lines = canvas.rows(event, time === shown ? null : event.timeMs);
    shown = time;
    return lines;
  });
  return [canvas.head(), ...rows];
}
