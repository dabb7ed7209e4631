/** The lab with the built-in protocols. */
import { render } from 'preact';
import '../shared/fonts.css';
import '../shared/theme.css';
import './lab.css';
import { builtIn } from './shelf.ts';
import { Lab } from './view/lab.tsx';

document.getElementById('unstarted')?.remove();
render(<Lab shelf={builtIn} />, document.getElementById('lab') as HTMLElement);
