/** The lab with the built-in protocols: the playground, and under `#course` the course. */
import { type JSX, render } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import '../shared/fonts.css';
import '../shared/theme.css';
import './lab.css';
import { courseShelf } from '../course/shelf.ts';
import { Lazy } from '../shared/lazy.tsx';
import { Lab } from './view/lab.tsx';
import { Tabs } from './view/tabs.tsx';

const tabs = <Tabs current="playground" />;

function Site(): JSX.Element {
  const [hash, setHash] = useState(location.hash);
  useLayoutEffect(() => {
    addEventListener('hashchange', () => setHash(location.hash));
  }, []);
  const [inCourse, page = ''] = /^#course(?:\/(.*))?$/.exec(hash) ?? [];
  if (inCourse === undefined) return <Lab shelf={courseShelf} tabs={tabs} />;
  return <Lazy load={() => import('../course/view/course.tsx')}>{({ Course }) => <Course page={page} />}</Lazy>;
}

document.getElementById('unstarted')?.remove();
render(<Site />, document.getElementById('lab') as HTMLElement);
