/** Asks Jest, Vitest or `node:test` which test is running, and with which environment. Jest gives each file globals of its own. */
import type { Variables } from '../../program.ts';
import type { TestName } from '../messages.ts';
import type { TimeGlobals } from './fake-time.ts';

export interface Realm extends TimeGlobals {
  readonly Object: ObjectConstructor;
  readonly process?: { readonly env: object };
  readonly __vitest_worker__?: { readonly filepath?: string; readonly current?: { readonly name: string } };
  readonly [jest: symbol]: { readonly state?: { readonly testPath?: string; readonly currentTestName?: string } } | undefined;
}

export interface TestRunner {
  currentTest(): TestName;
  realmOfTest(): Realm;
  environment(): Variables;
  /** Calls `prepare` with the global object, and with that of each later context of `node:vm`. */
  forEachRealm(prepare: (realm: Realm) => void): void;
}

export function watchTestRunner(load: NodeJS.Require): TestRunner {
  const vm = load('vm') as typeof import('node:vm');
  const main = globalThis as unknown as Realm;
  const preparations: ((realm: Realm) => void)[] = [];
  let realms: WeakRef<Realm>[] = [];
  const { createContext } = vm;
  vm.createContext = (...args) => {
    const context = createContext(...args);
    const realm = vm.runInContext('this', context) as Realm;
    realms = [new WeakRef(realm), ...realms.filter((each) => each.deref() !== undefined)];
    if (typeof realm.Object === 'function' && realm.Object !== Object) for (const prepare of preparations) prepare(realm);
    return context;
  };

  // `node:test` runs each test in the scope of a resource that has its name.
  let title = '';
  const { prototype } = (load('async_hooks') as typeof import('node:async_hooks')).AsyncResource;
  const { runInAsyncScope } = prototype;
  if (process.env.NODE_TEST_CONTEXT !== undefined)
    prototype.runInAsyncScope = function (this: { readonly name?: string }, ...args: unknown[]) {
      if (this.constructor.name === 'Test') title = String(this.name);
      return Reflect.apply(runInAsyncScope, this, args);
    };

  const testIn = (realm: Realm | undefined): TestName | undefined => {
    const vitest = realm?.__vitest_worker__;
    if (vitest?.filepath !== undefined) return { file: vitest.filepath, title: vitest.current?.name ?? '' };
    const jest = realm?.[Symbol.for('$$jest-matchers-object')]?.state;
    return jest?.testPath === undefined ? undefined : { file: jest.testPath, title: jest.currentTestName ?? '' };
  };
  const realmOfTest = (): Realm => realms.map((each) => each.deref()).find((realm) => testIn(realm) !== undefined) ?? main;
  return {
    currentTest: () => testIn(realmOfTest()) ?? { file: process.env.NODE_TEST_CONTEXT === undefined ? '' : (process.argv[1] ?? ''), title },
    realmOfTest,
    environment: () => ({ ...(realmOfTest().process ?? process).env }) as Variables,
    forEachRealm(prepare) {
      preparations.push(prepare);
      prepare(main);
    },
  };
}
