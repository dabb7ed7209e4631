/**
 * The group as one node knows it: the configuration in force, and what a leader knows about each member. Quorums are
 * counted here: a value counts once a majority of the voters reaches it, and in a joint configuration also a majority of
 * the outgoing voters (thesis 4.3).
 */
import type { NodeId, Writer } from '../../base/core/index.ts';
import { ConfigurationHistory } from '../../base/ordering/index.ts';
import { type Configuration, emptyConfiguration, membersOf } from './confchange.ts';
import type { RaftConfig } from './config.ts';
import { configurationSchema } from './message.ts';
import { Inflights, Progress } from './progress.ts';
import { quorumIndex } from './quorum.ts';

const NO_MEMBERS: readonly Progress[] = Object.freeze([]);

export class Group {
  readonly #id: NodeId;
  readonly #config: RaftConfig;
  /** The newest configuration that was applied. */
  configuration: Configuration = emptyConfiguration;
  /** This node is a witness, and keeps no data. Not encoded: the configuration tells it. */
  amWitness = false;
  /** This node is a learner. Not encoded: the configuration tells it. */
  amLearner = false;
  readonly history = new ConfigurationHistory<Configuration>();
  /** The progress of each member, ascending. It is meaningful only on a leader. */
  members: readonly Progress[] = NO_MEMBERS;
  /** Not state: it is filled before each use. */
  readonly #values: number[] = [];

  constructor(id: NodeId, config: RaftConfig) {
    this.#id = id;
    this.#config = config;
  }

  /** The progress of a member, or null. */
  member(id: NodeId): Progress | null {
    const { members } = this;
    for (let i = 0; i < members.length; i++) if ((members[i] as Progress).id === id) return members[i] as Progress;
    return null;
  }

  isWitness(id: NodeId): boolean {
    return this.configuration.witnesses.includes(id);
  }

  /** The configuration in force at an applied index. */
  configurationAt(index: number): Configuration {
    return this.history.at(index) ?? this.configuration;
  }

  // Quorums.

  /** The index up to which a majority of `voters` holds the log. It is counted for every acknowledgement. */
  majorityHolds(voters: readonly NodeId[]): number {
    const values = this.#values;
    for (let i = 0; i < voters.length; i++) values[i] = this.member(voters[i] as NodeId)?.match ?? 0;
    return quorumIndex(values, voters.length);
  }

  /** The largest value that a majority of `voters` reaches. `valueIn` gets null for a voter without a known progress. */
  majority(voters: readonly NodeId[], valueIn: (member: Progress | null, id: NodeId) => number): number {
    const values = this.#values;
    for (let i = 0; i < voters.length; i++) {
      const id = voters[i] as NodeId;
      values[i] = valueIn(this.member(id), id);
    }
    return quorumIndex(values, voters.length);
  }

  // Changes.

  /** `configuration` is in force from `index` on. A new member is sent the entries from `next` on. */
  enter(index: number, configuration: Configuration, next: number): void {
    this.history.add(index, configuration);
    this.adoptConfiguration(configuration, next);
  }

  /** The configuration at the start, or of a snapshot that replaces everything up to `index`. */
  restart(index: number, configuration: Configuration, next: number): void {
    this.history.restart(index, configuration);
    this.adoptConfiguration(configuration, next);
  }

  /** Puts `configuration` in force and leaves the history as it is. @internal */
  adoptConfiguration(configuration: Configuration, next: number): void {
    this.assignConfiguration(configuration);
    this.members = membersOf(configuration).map((id) => {
      const learner = configuration.learners.includes(id);
      const known = this.member(id);
      const member = known === null ? this.newcomer(id, next) : known.learner === learner ? known : known.clone();
      member.learner = learner;
      return member;
    });
  }

  /** Sets the configuration and leaves the history and the members as they are. @internal */
  assignConfiguration(configuration: Configuration): void {
    this.configuration = configuration;
    this.amWitness = configuration.witnesses.includes(this.#id);
    this.amLearner = configuration.learners.includes(this.#id);
  }

  /** The progress of a member that has just joined: nothing is known about its log. */
  protected newcomer(id: NodeId, next: number): Progress {
    const member = this.newProgress(id);
    member.next = next;
    // Give it time to be heard of before the quorum is checked.
    member.active = true;
    return member;
  }

  protected newProgress(id: NodeId): Progress {
    return new Progress(id, new Inflights(this.#config.maxInflightMessages, this.#config.maxInflightBytes));
  }

  /** A new term or leadership: what was known about the logs of the members no longer counts. */
  forget(last: number): void {
    this.members = this.members.map((old) => {
      const fresh = this.newProgress(old.id);
      fresh.next = last + 1;
      fresh.learner = old.learner;
      fresh.version = old.version;
      if (old.id === this.#id) fresh.match = last;
      return fresh;
    });
  }

  /** The leader's clock went back: no lease that it measured holds (thesis 6.4.1). */
  forgetLeases(): void {
    for (const member of this.members) member.leaseAckUs = -1;
  }

  /** `member` speaks another version than before. Clones share their members' progress, so it is replaced, not written to. */
  noteVersion(member: Progress, version: number): void {
    const noted = member.clone();
    noted.version = version;
    this.members = this.members.map((other) => (other === member ? noted : other));
  }

  /** The newest version, up to `own`, that every member heard of so far speaks. */
  spokenByAll(own: number): number {
    let version = own;
    const { members } = this;
    for (let i = 0; i < members.length; i++) {
      const known = (members[i] as Progress).version;
      if (known !== 0 && known < version) version = known;
    }
    return version;
  }

  // Copies and bytes.

  /** Only a leader writes to the progress of its members. All other nodes replace it whole and can share it. */
  copy(from: Group, leads: boolean): void {
    this.configuration = from.configuration;
    this.amWitness = from.amWitness;
    this.amLearner = from.amLearner;
    this.history.copy(from.history);
    this.members = leads ? from.members.map((member) => member.clone()) : from.members;
  }

  encode(w: Writer, leads: boolean, now: number): void {
    const { entries } = this.history;
    w.uint(entries.length);
    for (const { index, configuration } of entries) {
      w.uint(index);
      configurationSchema.write(w, configuration);
    }
    configurationSchema.write(w, this.configuration);
    w.uint(leads ? this.members.length : 0);
    for (const member of this.members) {
      if (leads) member.encode(w, now);
      else w.u8(member.version);
    }
  }
}
