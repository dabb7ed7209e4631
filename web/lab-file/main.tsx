/** The page of `lightcone lab FILE`: the playground for a user's protocol, or the viewer for a saved run. */
import { render } from 'preact';
import type { LabFile } from '../../src/verdicts/report/index.ts';
import { Boundary } from '../shared/boundary.tsx';
import '../shared/fonts.css';
import '../shared/theme.css';
import '../lab/lab.css';
import './viewer.css';

document.getElementById('unstarted')?.remove();
const root = document.getElementById('lab') as HTMLElement;

async function open(): Promise<void> {
  const file = (await (await fetch('file.json')).json()) as LabFile;
  document.title = `${file.path} · Lightcone lab`;
  if (file.kind === 'run') {
    const { Viewer } = await import('./viewer.tsx');
    render(
      <Boundary>
        <Viewer file={file} />
      </Boundary>,
      root,
    );
    document.documentElement.dataset.painted = 'run';
    return;
  }
  const [{ Lab }, { ownShelf }] = await Promise.all([import('../lab/view/lab.tsx'), import('./own-protocol.ts')]);
  render(<Lab shelf={await ownShelf(file.path)} />, root);
}

open().catch((error: unknown) => {
  render(
    <main class="panel insight failure">
      <h1 class="headline red">The file could not be opened in the browser.</h1>
      <p>{String(error)}</p>
      <p class="soft">A protocol and its imports cannot use Node.js here. A failure saved with `simulate --save` opens in any case.</p>
    </main>,
    root,
  );
  document.documentElement.dataset.painted = 'error';
});
