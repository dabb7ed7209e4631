/** Opens the status page. */
import { render } from 'preact';
import '../shared/theme.css';
import '../shared/page.css';
import './dashboard.css';
import { App } from './view/app.tsx';

const app = document.getElementById('app') as HTMLElement;
app.replaceChildren();
render(<App />, app);
