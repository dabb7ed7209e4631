/** Opens the report: unpacks what the page carries, draws it, and marks when all of it has been painted. */
import { type JSX, render } from 'preact';
import type { FindingsPage } from '../../src/verdicts/report/index.ts';
import { decodeReport } from './model/decode.ts';
import '../shared/theme.css';
import '../shared/page.css';
import './report.css';
import { Boundary } from '../shared/boundary.tsx';
import { markPainted } from '../shared/painted.ts';
import { keptTheme } from '../shared/theme.ts';
import { FindingsApp } from './findings/findings-app.tsx';
import { App } from './view/app.tsx';
import { Store } from './view/state.ts';

const createStore = async (packed: string): Promise<Store> => new Store(await decodeReport(packed), keptTheme());

/** The data are one packed run, or the findings of a search as JSON. */
async function createView(data: string): Promise<JSX.Element> {
  if (!data.startsWith('{')) return <App store={await createStore(data)} />;
  const page = JSON.parse(data) as FindingsPage;
  return <FindingsApp page={page} runs={await Promise.all(page.findings.map(({ run }) => (run === null ? null : createStore(run))))} />;
}

async function open(): Promise<void> {
  const app = document.getElementById('app') as HTMLElement;
  try {
    const view = await createView(document.getElementById('report-data')?.textContent ?? '');
    performance.mark('report-decoded');
    app.replaceChildren();
    render(<Boundary>{view}</Boundary>, app);
  } catch (error) {
    app.textContent = `This report cannot be opened (${error instanceof Error ? error.message : String(error)}): the file may be cut short, or the browser older than 2023.`;
    throw error;
  }
}

await open();
markPainted();
