/** Opens the report: unpacks what the page carries, draws it, and marks when all of it has been painted. */
import { render } from 'preact';
import { decodeReport } from './model/decode.ts';
import '../shared/theme.css';
import '../shared/page.css';
import './report.css';
import { Boundary } from '../shared/boundary.tsx';
import { markPainted } from '../shared/painted.ts';
import { keptTheme } from '../shared/theme.ts';
import { App } from './view/app.tsx';
import { Store } from './view/state.ts';

async function open(): Promise<void> {
  const app = document.getElementById('app') as HTMLElement;
  const theme = keptTheme();
  try {
    const report = await decodeReport(document.getElementById('report-data')?.textContent ?? '');
    performance.mark('report-decoded');
    app.replaceChildren();
    render(
      <Boundary>
        <App store={new Store(report, theme)} />
      </Boundary>,
      app,
    );
  } catch (error) {
    app.textContent = `This report cannot be opened (${error instanceof Error ? error.message : String(error)}): the file may be cut short, or the browser older than 2023.`;
    throw error;
  }
}

await open();
markPainted();
