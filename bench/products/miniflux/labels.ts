/** Model-labelled, from the rows and the product's source. */
import type { Label } from '../product.ts';

export const labels: readonly Label[] = [
  {
    names: ['race:disableFeed+renameFeed:feeds:disabled:read-by-id-user_id'],
    verdict: 'real',
    reason: 'UpdateFeed writes all columns of the feed that the request has read, so a new title enables the feed again.',
    table: 'feeds',
    causes: [{ first: { verb: 'SELECT', table: 'feeds' }, harmful: { verb: 'UPDATE', table: 'feeds' } }],
  },
  {
    names: ['race:setPageSize+setTheme:users:entries_per_page:read-by-id'],
    verdict: 'real',
    reason: 'UpdateUser writes all preferences that the request has read, so one of two changes is lost.',
    table: 'users',
    causes: [{ first: { verb: 'SELECT', table: 'users' }, harmful: { verb: 'UPDATE', table: 'users' } }],
  },
  {
    names: ['race:addCategory+addCategory:categories:rows:read-by-user_id'],
    verdict: 'real',
    reason: 'The check of the title ignores case, but the unique index does not, so "Science" and "science" are both created.',
    table: 'categories',
    causes: [{ first: { verb: 'SELECT', table: 'categories' }, harmful: { verb: 'INSERT', table: 'categories' } }],
  },
  {
    names: ['error:importFeeds+importFeeds:duplicate-key:read-feeds-by-feed_url-user_id'],
    verdict: 'real',
    reason: 'An import skips a feed that exists. If the feed appears after that check, the import ends with an error.',
    table: 'feeds',
    causes: [{ first: { verb: 'SELECT', table: 'feeds' }, harmful: { verb: 'INSERT', table: 'feeds' } }],
  },
  {
    names: ['error:addCategory+addCategory:server-error:read-categories-by-user_id'],
    verdict: 'harmless',
    reason: 'The second request is refused either way, with status 500 instead of 400.',
  },
];
