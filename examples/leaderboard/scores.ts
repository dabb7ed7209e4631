/**
 * Top scores from many devices, none of which needs the others to go on.
 *
 *   node tools/run.js examples/leaderboard/scores.ts hall --listen 7001
 *   node tools/run.js examples/leaderboard/scores.ts door --connect 7001
 *
 * Each line is a score: `anna 120`. Only the best one of a player counts, on whatever device it was.
 */
import { createInterface } from 'node:readline';
import { Highest } from 'lightcone/crdt';
import { SavedReplica } from 'lightcone/sync';
import { fileStorage } from 'lightcone/sync/node';
import { atEnd, notSaved, start } from '../peers.ts';

const { own, share } = start('scores.ts DEVICE');
const scores = await SavedReplica.open(fileStorage(`${own}.scores`), (name) => new Highest<string>(name), { onChange: show });

/** The best ten. Equal scores share a place, and the next place is free. */
function ranking(): readonly string[] {
  const players = [...scores.data.value].sort(([a, x], [b, y]) => y - x || (a < b ? -1 : 1)).slice(0, 10);
  return players.map(([player, score]) => `${1 + players.filter(([, other]) => other > score).length}. ${player} ${score}`);
}

let last = '';
function show(): void {
  const line = ranking().join('   ');
  if (line !== last) console.log(line);
  last = line;
}

show();
share({ scores });
createInterface({ input: process.stdin }).on('line', (line) => {
  const [, player, score] = /^(.*\S)\s+(\d{1,15})$/.exec(line.trim()) ?? [];
  if (player === undefined)
    return console.error(`a player and a whole number of up to 15 digits, such as "anna 120", not ${JSON.stringify(line)}`);
  scores.publish(scores.data.raise(player, Number(score))).catch(notSaved);
  show();
});
atEnd(() => scores.close());
