/** The table of drills: the rows of every system, and the Markdown for the guide. */
import { etcdDrills } from './etcd-rows.ts';
import { mongodbDrills } from './mongodb-rows.ts';
import { mariadbDrills, mysqlDrills } from './mysql-rows.ts';
import { natsDrills } from './nats-rows.ts';
import { patroniDrills } from './patroni-rows.ts';
import { postgresDrills } from './postgres-rows.ts';
import { rabbitmqDrills } from './rabbitmq-rows.ts';
import { redisDrills } from './redis-rows.ts';
import type { DrillRow, SystemDrills } from './row.ts';
import { zookeeperDrills } from './zookeeper-rows.ts';

export const drillTable: readonly SystemDrills[] = [
  postgresDrills,
  mysqlDrills,
  mariadbDrills,
  mongodbDrills,
  etcdDrills,
  redisDrills,
  zookeeperDrills,
  natsDrills,
  rabbitmqDrills,
  patroniDrills,
];

function expectation({ expected }: DrillRow): string {
  if ('quiet' in expected) return `${expected.quiet} for ${expected.forMs / 1000} s`;
  return `${expected.alert} (${expected.severity}) within ${expected.withinMs / 1000} s`;
}

/** One line for each drill. */
export const drillList = (): string[] =>
  drillTable.flatMap(({ rows }) => rows.map((row) => `${row.name}: ${row.situation}; expects ${expectation(row)}`));

/** The number of drills of each system. */
export function drillTableText(): string {
  const lines = drillTable.map(({ system, rows }) => {
    const harmless = rows.filter(({ expected }) => 'quiet' in expected).length;
    return `| ${system} | ${rows.length - harmless} | ${harmless} |`;
  });
  return ['| system | faults | harmless situations |', '|---|---|---|', ...lines].join('\n');
}
