/** Model-labelled, from the rows and the product's source. */
import type { Label } from '../product.ts';

export const labels: readonly Label[] = [
  {
    names: ['race:addRedirect+addRedirect:wagtailcore_modellogentry', 'race:addRedirect+addRedirect:wagtailredirects_redirect'],
    verdict: 'real',
    reason: 'RedirectForm.clean finds no duplicate in either request, so one path has two redirects.',
    table: 'wagtailredirects_redirect',
    causes: [
      { first: { verb: 'SELECT', table: 'wagtailredirects_redirect' }, harmful: { verb: 'INSERT', table: 'wagtailredirects_redirect' } },
    ],
  },
  {
    names: ['error:addCollection+addCollection'],
    verdict: 'real',
    reason: 'MP_AddChildHandler sees a parent without children twice, and computes the same path. One request gets status 500.',
    table: 'wagtailcore_collection',
    causes: [
      {
        first: { verb: 'SELECT', table: 'wagtailcore_collection', has: 'id = 2' },
        harmful: { verb: 'INSERT', table: 'wagtailcore_collection' },
      },
    ],
  },
  {
    names: ['race:deleteCollection+deleteCollection:wagtailcore_collection'],
    verdict: 'harmless',
    reason: 'The rows are those of a serial run. The second request reports success in place of status 404.',
  },
  {
    names: ['race:addCollection+renameCollection:wagtailcore_collection'],
    verdict: 'real',
    reason: 'The edit form saves all columns that it has read, so a parent with a child has numchild = 0.',
    table: 'wagtailcore_collection',
    causes: [
      {
        first: { verb: 'SELECT', table: 'wagtailcore_collection' },
        harmful: { verb: 'UPDATE', table: 'wagtailcore_collection', has: 'SET path' },
      },
    ],
  },
  {
    names: ['race:addCollection+deleteCollection:wagtailcore_collection', 'race:deleteCollection+renameCollection:wagtailcore_collection'],
    verdict: 'real',
    reason: 'A deletion saves all columns of the parent that it has read, so a parent with a child has numchild = 0.',
    table: 'wagtailcore_collection',
    causes: [
      {
        first: { verb: 'SELECT', table: 'wagtailcore_collection', has: "path = '00010001'" },
        harmful: { verb: 'UPDATE', table: 'wagtailcore_collection', has: 'SET path' },
      },
    ],
    isLater: true,
  },
  {
    names: ['race:renameCollection+renameCollection:wagtailcore_collection'],
    verdict: 'real',
    reason: 'The edit form saves all columns that it has read, so a parent whose child has moved away has numchild = 1.',
    table: 'wagtailcore_collection',
    causes: [
      {
        first: { verb: 'SELECT', table: 'wagtailcore_collection', has: 'NOT (depth = 1)' },
        harmful: { verb: 'UPDATE', table: 'wagtailcore_collection', has: 'SET path' },
      },
    ],
    isLater: true,
  },
  {
    names: ['error:addCollection+deleteCollection'],
    verdict: 'real',
    reason: 'A deletion lowers numchild before it deletes the child. A new child then gets the same path, and status 500.',
    table: 'wagtailcore_collection',
    causes: [
      {
        first: { verb: 'UPDATE', table: 'wagtailcore_collection', has: 'SET path' },
        harmful: { verb: 'DELETE', table: 'wagtailcore_collection' },
      },
    ],
    isLater: true,
  },
];
