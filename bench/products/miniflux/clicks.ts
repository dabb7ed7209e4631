/** A reader imports a feed, changes the feed and two preferences, and adds a category. */
import { Client, extract } from '../client.ts';

const OPML = '<opml version="2.0"><body><outline text="News" xmlUrl="https://news.example/feed"/></body></opml>';
const alice = new Client();
alice.headers.authorization = `Basic ${btoa('alice:made-up-password')}`;
const token = extract(await alice.send('POST', '/v1/api-keys', { json: { description: 'phone' } }), /"token":"([^"]+)"/);
const phone = new Client();
phone.headers['x-auth-token'] = token;

await phone.send('POST', '/v1/import', { name: 'importFeeds', text: OPML });
await phone.send('POST', '/v1/categories', { name: 'addCategory', json: { title: 'Science' } });
await phone.send('PUT', '/v1/feeds/1', { name: 'renameFeed', json: { title: 'World news' } });
await phone.send('PUT', '/v1/feeds/1', { name: 'disableFeed', json: { disabled: true } });
await phone.send('PUT', '/v1/users/1', { name: 'setTheme', json: { theme: 'dark_serif' } });
await phone.send('PUT', '/v1/users/1', { name: 'setPageSize', json: { entries_per_page: 25 } });
