/** The page of the lab. It opens what the address or a file names, and says why if it cannot. */
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { LightconeError } from '../../../src/base/core/index.ts';
import { Boundary } from '../../shared/boundary.tsx';
import { classes, shortened } from '../../shared/drawing.ts';
import { type OpenScene, openFile, openFragment, type Shelf } from '../model/sharing.ts';
import { Playground } from './playground.tsx';
import type { Notice } from './toolbar.tsx';

const noticeOf = (error: unknown): Notice => ({
  text: shortened(
    error instanceof LightconeError
      ? `${error.code}: ${error.message}`
      : `The run could not be opened (${String(error)}). Reload the page.`,
    400,
  ),
  isError: true,
});

export function Lab({ shelf, tabs }: { readonly shelf: Shelf; readonly tabs?: ComponentChildren }): JSX.Element {
  const [shown, show] = useState<{ readonly opened: OpenScene; readonly number: number } | null>(null);
  const [notice, notify] = useState<Notice | null>(null);
  /** Counts what was asked for, so that a slow protocol does not replace a later one. */
  const asked = useRef(0);
  const open = async (opening: Promise<OpenScene>, fallback?: () => Promise<OpenScene>): Promise<void> => {
    const number = ++asked.current;
    let problem: Notice | null = null;
    const opened = await opening.catch((error: unknown) => {
      problem = noticeOf(error);
      return fallback?.().catch(() => undefined);
    });
    if (number !== asked.current) return;
    notify(problem);
    if (opened !== undefined) show({ opened, number });
  };
  useEffect(() => {
    const follow = (): void => void open(openFragment(shelf, location.hash.slice(1)));
    void open(openFragment(shelf, location.hash.slice(1)), () => openFragment(shelf, ''));
    addEventListener('hashchange', follow);
    return () => removeEventListener('hashchange', follow);
  }, [shelf]);
  const picker = useRef<HTMLSelectElement>(null);
  const wasPicked = useRef(false);
  useLayoutEffect(() => {
    if (shown === null) return;
    document.documentElement.dataset.painted = shown.opened.protocol.definition.name;
    // Each protocol gets a new playground, with a new header.
    if (wasPicked.current) picker.current?.focus();
    wasPicked.current = false;
  }, [shown]);
  const pick = (name: string): void => {
    wasPicked.current = true;
    history.pushState(null, '', `#${name}`);
    void open(openFragment(shelf, name));
  };
  const navigation = (
    <nav aria-label="Lab">
      {tabs}
      <select
        aria-label="Protocol"
        ref={picker}
        value={shown?.opened.protocol.definition.name ?? ''}
        onChange={(event) => pick(event.currentTarget.value)}
      >
        <Menu shelf={shelf} />
      </select>
    </nav>
  );
  return (
    <>
      {shown !== null && (
        <Boundary key={shown.number}>
          <Playground opened={shown.opened} navigation={navigation} notify={notify} onFile={(file) => void open(openFile(shelf, file))} />
        </Boundary>
      )}
      <div aria-live="polite">{notice !== null && <NoticeBar notice={notice} close={() => notify(null)} />}</div>
    </>
  );
}

function Menu({ shelf }: { readonly shelf: Shelf }): JSX.Element {
  const all = Object.entries(shelf);
  const optionsOf = (wanted: string | undefined): JSX.Element[] =>
    all
      .filter(([, { group }]) => group === wanted)
      .map(([name, { title }]) => (
        <option key={name} value={name}>
          {title}
        </option>
      ));
  return (
    <>
      {optionsOf(undefined)}
      {[...new Set(all.flatMap(([, { group }]) => group ?? []))].map((group) => (
        <optgroup key={group} label={group}>
          {optionsOf(group)}
        </optgroup>
      ))}
    </>
  );
}

function NoticeBar({
  notice: { text, code, isError = false },
  close,
}: {
  readonly notice: Notice;
  readonly close: () => void;
}): JSX.Element {
  return (
    <div class={classes('notice', isError && 'error')}>
      <p>
        {text} {code !== undefined && <code>{code}</code>}
      </p>
      <button type="button" onClick={close}>
        Dismiss
      </button>
    </div>
  );
}
