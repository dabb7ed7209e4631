/**
 * A node's own clock. It may be ahead of or behind world time, run too fast or too slow, and jump. All values are
 * integers. The reverse conversion is exact: it returns the first world microsecond at which the clock shows at least t.
 */
export class LocalClock {
  /** World and local time of the last change of rate or offset. */
  #anchorWorld = 0;
  #anchorLocal: number;
  #ppm: number;

  constructor(offsetUs: number, ppm: number) {
    this.#anchorLocal = offsetUs;
    this.#ppm = ppm;
  }

  get ppm(): number {
    return this.#ppm;
  }

  local(worldUs: number): number {
    const elapsed = worldUs - this.#anchorWorld;
    if (this.#ppm === 0) return this.#anchorLocal + elapsed;
    return this.#anchorLocal + elapsed + Math.floor((elapsed * this.#ppm) / 1_000_000);
  }

  /** Returns the first world time from `nowUs` on at which the clock shows at least `localUs`, if it does not jump. */
  world(localUs: number, nowUs: number): number {
    if (this.#ppm === 0) {
      // The event queue counts whole microseconds.
      const at = Math.ceil(this.#anchorWorld + localUs - this.#anchorLocal);
      return at > nowUs ? at : nowUs;
    }
    if (this.local(nowUs) >= localUs) return nowUs;
    let at = this.#anchorWorld + Math.floor(((localUs - this.#anchorLocal) * 1_000_000) / (1_000_000 + this.#ppm));
    while (this.local(at) >= localUs) at--;
    while (this.local(at) < localUs) at++;
    return at > nowUs ? at : nowUs;
  }

  jump(nowUs: number, byUs: number): void {
    this.#anchorLocal = this.local(nowUs) + byUs;
    this.#anchorWorld = nowUs;
  }

  drift(nowUs: number, ppm: number): void {
    this.#anchorLocal = this.local(nowUs);
    this.#anchorWorld = nowUs;
    this.#ppm = ppm;
  }
}
