/**
 * Finds services by name. Each process says what it offers and whether it is healthy, and the group passes that on. Every
 * process answers from what it knows, so an answer may be old, but never older than `staleMs`.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { equalValues, LightconeError, throwIfError, type Value } from '../../base/core/index.ts';
import type { Membership } from './membership.ts';
import { type MemberOffers, type Offers, offersOf, withOffers } from './tags.ts';

export interface Instance {
  /** The address of the service, as its process announced it. */
  readonly at: string;
  /** The member that offers it. */
  readonly member: string;
}

const CHECK_MS = 1000;

const offersIn = (tags: Value): Offers => (tags as { readonly offers?: Offers } | null)?.offers ?? {};

const without = (offers: Offers, services: readonly string[]): Offers =>
  Object.fromEntries(Object.entries(offers).filter(([service]) => !services.includes(service)));

/**
 * Service discovery in a group: members offer services, and find those of the others.
 *
 * @example
 * ```ts
 * import { Discovery, Membership } from 'lightcone';
 *
 * const member = await Membership.join();
 * const services = new Discovery(member);
 * services.offer('orders', 'http://127.0.0.1:8080');
 * console.log(services.find('payments')); // the healthy instances that this member has heard of
 * await member.leave();
 * ```
 */
export class Discovery {
  readonly #membership: Membership;
  readonly #checks = new Map<string, NodeJS.Timeout>();

  constructor(membership: Membership) {
    this.#membership = membership;
  }

  /** Returns the healthy instances of this service, by address. An instance that is silent for a moment stays in the list. */
  find(service: string): readonly Instance[] {
    return this.#membership.members
      .flatMap(({ address, tags }) => {
        const at = offersIn(tags)[service];
        return typeof at === 'string' ? [{ at, member: address }] : [];
      })
      .sort((a, b) => (a.at < b.at ? -1 : 1));
  }

  /** An instance that has stopped or is unhealthy may be found for this long. */
  get staleMs(): number {
    return this.#membership.staleMs + 2 * CHECK_MS;
  }

  /**
   * Offers a service, or changes its address. `healthy` is called every second. The instance is not listed while the call returns
   * false or an Error, fails or takes longer than a second.
   * @throws LC_USAGE if the offers do not fit into the tags
   */
  offer(service: string, at: string, healthy: () => boolean | Promise<boolean> = () => true): void {
    const { all, announced } = this.#offers;
    // A service that moves is announced at its new address at once.
    const moved = Object.hasOwn(announced, service) ? { [service]: at } : {};
    this.#change({ all: { ...all, [service]: at }, announced: { ...announced, ...moved } });
    const check = async (): Promise<void> => {
      const answer = Promise.resolve().then(healthy).then(throwIfError);
      const isHealthy = await Promise.race([answer, sleep(CHECK_MS, false, { ref: false })]).catch(() => false);
      try {
        if (this.#checks.get(service) === timer) this.#say(service, isHealthy ? at : undefined);
      } catch (error) {
        if (!(error instanceof LightconeError && error.code === 'LC_CLOSED')) throw error;
        clearInterval(timer);
      }
    };
    const timer = setInterval(() => void check(), CHECK_MS).unref();
    clearInterval(this.#checks.get(service));
    this.#checks.set(service, timer);
    void check();
  }

  get #offers(): MemberOffers {
    return offersOf.get(this.#membership) ?? { all: {}, announced: offersIn(this.#membership.tags) };
  }

  #change(offers: MemberOffers): void {
    const { tags } = this.#membership;
    const next = withOffers(this.#membership, tags, offers);
    offersOf.set(this.#membership, offers);
    if (!equalValues(offersIn(tags), offers.announced)) this.#membership.setTags(next);
  }

  #say(service: string, at: string | undefined): void {
    const { all, announced } = this.#offers;
    this.#change({ all, announced: at === undefined ? without(announced, [service]) : { ...announced, [service]: at } });
  }

  /** Withdraws all offers and stops their health checks. */
  close(): void {
    const services = [...this.#checks.keys()];
    for (const timer of this.#checks.values()) clearInterval(timer);
    this.#checks.clear();
    if (services.length === 0) return;
    const { all, announced } = this.#offers;
    const left = { all: without(all, services), announced: without(announced, services) };
    // Without tags nothing is announced, as after the member has left.
    if (this.#membership.tags === null) offersOf.set(this.#membership, left);
    else this.#change(left);
    if (Object.keys(this.#offers.all).length === 0) offersOf.delete(this.#membership);
  }
}
