/** The published JSON Schema of plans, as data. `parsePlan` judges by it. */
import { planProtocols } from '../../base/core/index.ts';
import { type JsonSchema, objectSchema as object } from '../../verdicts/scenario/index.ts';
import { dataKinds } from './kinds-of-data.ts';
import { cassandraLevels } from './plan.ts';
import { practices } from './practices.ts';

const text = (description: string): JsonSchema => ({ type: 'string', pattern: '\\S', description });
const ms = (description: string): JsonSchema => ({ type: 'number', exclusiveMinimum: 0, maximum: 1e9, description });
const percent = (description: string): JsonSchema => ({ type: 'number', exclusiveMinimum: 0, maximum: 100, description });
const count = (description: string, minimum = 1, maximum = 200): JsonSchema => ({ type: 'integer', minimum, maximum, description });

const node = object(
  'a node',
  {
    name: text('unique; without it: its region and a number'),
    region: text('a city, a cloud region, or a name of `regions`'),
    zone: text('what fails together within the region; without it the nodes of a region are in three zones in turn'),
    weight: count('votes that it has; 0: a copy that does not vote', 0, 1000),
    witness: { type: 'boolean', description: 'it votes but holds no data, and never leads' },
  },
  ['region'],
);

const data = object(
  'a kind of data',
  {
    name: text('what it is called'),
    kind: { enum: dataKinds, description: 'what depends on it' },
    conflicts: {
      enum: ['last-writer-wins', 'merge', 'reject'],
      description: 'what happens to two writes at the same time: the later clock wins, both are merged, or one is refused',
    },
    requestsPerSecond: { type: 'number', exclusiveMinimum: 0, maximum: 1e12, description: 'for `stock`: purchases that are tried' },
    popularity: { type: 'number', exclusiveMinimum: 0, maximum: 1, description: 'for `stock`: share of them for the most popular item' },
    items: { type: 'number', minimum: 1, maximum: 1e12, description: 'for `stock`: how many there are of that item' },
    windowMs: ms('for `stock`: how old what a buyer sees may be; without it the round trip between the regions'),
    oversoldItemCost: {
      type: 'number',
      exclusiveMinimum: 0,
      maximum: 1e12,
      description: 'for `stock`: the cost of one oversold item, in any currency; it needs `requestsPerSecond`, `popularity` and `items`',
    },
  },
  ['name', 'kind'],
);

const failover = (description: string): JsonSchema => ({ enum: ['manual', 'automatic'], default: 'manual', description });

const systems: { readonly [name: string]: JsonSchema } = {
  postgres: object('PostgreSQL in place of a protocol; a node with weight 0 is never synchronous and never promoted', {
    synchronousStandbys: { ...count('the number in `synchronous_standby_names`; 0: all standbys are asynchronous', 0), default: 0 },
    method: {
      enum: ['any', 'first'],
      default: 'any',
      description: 'a commit waits for the fastest standbys, or the first ones of `nodes`',
    },
    failover: failover('automatic: a manager such as Patroni promotes a standby'),
  }),
  mongodb: object('a MongoDB replica set in place of a protocol; a witness is an arbiter', {
    w: {
      description: "the write concern; without it MongoDB's default for these members",
      oneOf: [{ type: 'string', enum: ['majority'], description: 'a majority of the voters' }, count('so many members with data')],
    },
  }),
  cassandra: object(
    'the replicas of a Cassandra partition in place of a protocol; a region is a datacenter',
    {
      reads: { enum: cassandraLevels, description: 'the consistency level of reads' },
      writes: { enum: cassandraLevels, description: 'the consistency level of writes' },
      failover: failover('automatic: with a LOCAL level, clients switch to another datacenter when theirs cannot answer'),
    },
    ['reads', 'writes'],
  ),
  kafka: object('the replicas of a Kafka partition in place of a protocol', {
    acks: { enum: ['all', 1], default: 'all', description: "the producer's setting" },
    'min.insync.replicas': { ...count("the topic's setting"), default: 1 },
  }),
};

export const planSchema: JsonSchema = {
  $schema: 'https://json-schema.org/draft/2020-12/schema',
  $id: 'urn:lightcone:plan:1',
  title: 'Lightcone plan, version 1',
  ...object(
    'where replicas and clients stand, how they agree, and what is asked of them',
    {
      plan: { const: 1, description: 'the version of this schema' },
      name: text('what to call it'),
      protocol: { enum: planProtocols, default: 'raft', description: 'how the replicas agree; quorum: a store with quorums but no leader' },
      ...systems,
      leaseReads: { type: 'boolean', description: 'for raft and paxos: the leader answers reads by itself while it holds a lease' },
      mayLoseWrites: {
        type: 'boolean',
        description: '`needs.survives` accepts the loss of the newest acknowledged writes; without it only for quorum, causal and eventual',
      },
      nodes: {
        description: 'how many nodes each region has, or each node',
        oneOf: [
          {
            type: 'object',
            description: 'region: how many',
            additionalProperties: count('how many nodes it has'),
          },
          { type: 'array', minItems: 1, maxItems: 200, items: node, description: 'the nodes' },
        ],
      },
      clients: {
        type: 'object',
        description: 'region: its part of the requests, in any unit; without it every region with nodes has the same part',
        additionalProperties: { type: 'number', exclusiveMinimum: 0, maximum: 1e12, description: 'its part' },
      },
      regions: {
        type: 'object',
        description: 'positions of regions that are neither cities nor cloud regions known here',
        additionalProperties: {
          oneOf: [
            text('a place that is known'),
            object(
              'in degrees',
              {
                latitude: { type: 'number', minimum: -90, maximum: 90, description: 'south is negative' },
                longitude: { type: 'number', minimum: -180, maximum: 180, description: 'west is negative' },
              },
              ['latitude', 'longitude'],
            ),
          ],
        },
      },
      leader: text('the region, or the node, that leads; without it the best one'),
      quorum: object('how many nodes must answer; without it a majority', { reads: count('for a read'), writes: count('for a write') }, [
        'reads',
        'writes',
      ]),
      roundTrips: {
        description: 'measured round trips; without them they follow from the distance',
        oneOf: [
          text('a CSV file with a row and a column for each region, next to the plan'),
          {
            type: 'array',
            maxItems: 40_000,
            description: 'the round trips',
            items: object(
              'a round trip',
              {
                between: { type: 'array', minItems: 2, maxItems: 2, items: text('a region'), description: 'two regions' },
                ms: ms('median'),
                p99Ms: ms('99th percentile'),
              },
              ['between', 'ms'],
            ),
          },
        ],
      },
      tail: {
        type: 'number',
        minimum: 1,
        maximum: 1000,
        default: 1.3,
        description: 'p99 of a round trip divided by its median, where it was not measured',
      },
      needs: object('what must hold', {
        writeMs: ms('median time of a write, for every region with clients'),
        readMs: ms('median time of a read of the newest value, for every region with clients'),
        survives: {
          enum: ['node', 'zone', 'region'],
          description: 'the loss of any one of these stops neither reads nor writes; see also `mayLoseWrites`',
        },
        availability: percent('share of the time in which writes succeed'),
      }),
      up: object('share of the time in which each of these works, not counting failures of its zone or region', {
        node: { ...percent('a single node'), default: 99.9 },
        zone: { ...percent('a zone'), default: 99.99 },
        region: { ...percent('a region'), default: 99.99 },
      }),
      load: object(
        'the capacity of the nodes, for computing that of the cluster',
        {
          perNode: {
            type: 'number',
            exclusiveMinimum: 0,
            maximum: 1e12,
            description: 'operations a second that one node can take part in',
          },
          readShare: { type: 'number', minimum: 0, maximum: 1, default: 0.5, description: 'share of reads' },
        },
        ['perNode'],
      ),
      data: { type: 'array', maxItems: 1000, items: data, description: 'the kinds of data, for advice about their consistency' },
      practices: object(
        'what is done already, for `plan audit`',
        Object.fromEntries(practices.map(({ name, question }) => [name, { type: 'boolean', description: question }])),
      ),
    },
    ['plan', 'name', 'nodes'],
  ),
};
