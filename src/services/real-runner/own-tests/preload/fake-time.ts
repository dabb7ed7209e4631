/** Lets time pass in a paused test that has faked it. A retry would otherwise sleep for ever, and a timestamp as a version would never change. */

export type TimeGlobals = Pick<typeof globalThis, 'Date' | 'setTimeout' | 'clearTimeout' | 'setImmediate' | 'clearImmediate'>;

/** Call it before the tests are loaded. The result starts the time of a realm, and its own result puts the fakes back. */
export function bypassFakeTime(real: TimeGlobals): (realm: TimeGlobals) => Promise<() => void> {
  const watchMs = 3;
  const { setTimeout, clearTimeout, setImmediate, clearImmediate } = real;
  const { now: realNow } = real.Date;
  return async (realm) => {
    const [{ Date: FakeDate }, startMs] = [realm, realm.Date.now()];
    const timers = { hasFired: false };
    const probe = realm.setTimeout(() => Object.assign(timers, { hasFired: true }), 1);
    await new Promise((resolve) => setTimeout(resolve, watchMs));
    realm.clearTimeout(probe);
    const offsetMs = startMs + watchMs - realNow();
    const now = (): number => realNow() + offsetMs;
    const RunningDate = new Proxy(FakeDate, {
      construct: (target, args, newTarget) => Reflect.construct(target, args.length === 0 ? [now()] : args, newTarget),
      get: (target, name) => (name === 'now' ? now : Reflect.get(target, name)),
    });
    const running = {
      ...(FakeDate.now() === startMs && { Date: RunningDate }),
      ...(!timers.hasFired && { setTimeout, clearTimeout, setImmediate, clearImmediate }),
    };
    const fakes = Object.fromEntries(Object.keys(running).map((name) => [name, Reflect.get(realm, name)]));
    Object.assign(realm, running);
    return () => void Object.assign(realm, fakes);
  };
}
