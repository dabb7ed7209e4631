/** A member in a process of its own. It writes each text that its parent sends, and answers with the outcome. */
import { Member, type MemberOptions } from './index.ts';
import { barrier, ListMachine, write } from './testing.ts';

export type ProcessSettings = Pick<MemberOptions<number>, 'dir' | 'peerUrl' | 'electionTimeoutMs'> &
  Pick<MemberOptions<number>['bootstrap'], 'id' | 'members'>;

/** Without a text: read all items. */
export interface ProcessRequest {
  readonly number: number;
  readonly text?: string;
}

export interface ProcessAnswer {
  readonly number: number;
  readonly leader: number;
  readonly position?: number;
  readonly items?: readonly string[];
  readonly reason?: string;
}

const { id, members, ...settings } = JSON.parse(process.argv[2] as string) as ProcessSettings;
const machine = new ListMachine();
const opening = Member.open({
  ...settings,
  machine,
  name: `m${id}`,
  clientUrls: [],
  bootstrap: { clusterId: 1n, id, members, join: false },
  onLeader: () => {},
  onRemoved: () => {},
  onFailure: (error) => {
    throw error;
  },
  log: () => {},
});
process.on('disconnect', () => process.exit());
process.on('message', async ({ number, text }: ProcessRequest) => {
  const member = await opening;
  const work =
    text === undefined ? barrier(member).then(() => ({ items: machine.items })) : write(member, text).then((position) => ({ position }));
  const outcome = await work.catch(({ reason }) => ({ reason }));
  process.send?.({ number, leader: member.leader, ...outcome } satisfies ProcessAnswer);
});
