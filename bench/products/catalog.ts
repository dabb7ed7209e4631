/** The products, at pinned versions. */

import { labels as gitea } from './gitea/labels.ts';
import { labels as marquez } from './marquez/labels.ts';
import { labels as mediawiki } from './mediawiki/labels.ts';
import { labels as miniflux } from './miniflux/labels.ts';
import { labels as mlflow } from './mlflow/labels.ts';
import { labels as postfixadmin } from './postfixadmin/labels.ts';
import type { Packages, Product } from './product.ts';
import { labels as unleash } from './unleash/labels.ts';
import { labels as wagtail } from './wagtail/labels.ts';
import { labels as wordpress } from './wordpress/labels.ts';
import { labels as zabbix } from './zabbix/labels.ts';

const from = (registry: Packages['registry'], ...names: string[]): Packages => ({ registry, names });
const PYTHON = ['python=3.12', 'psycopg2=2.9'];

export const PRODUCTS: readonly Product[] = [
  {
    name: 'mediawiki',
    packages: from('debian', 'mediawiki=1:1.39.17-1+deb12u2', 'mediawiki-classes=1:1.39.17-1+deb12u2'),
    labels: mediawiki,
  },
  { name: 'unleash', packages: from('npm', 'unleash-server@8.2.0'), labels: unleash },
  { name: 'wordpress', packages: from('debian', 'wordpress=6.1.17+dfsg1-0+deb12u1'), labels: wordpress },
  { name: 'postfixadmin', packages: from('debian', 'postfixadmin=3.3.13-1+deb12u1'), labels: postfixadmin },
  {
    name: 'zabbix',
    packages: from('debian', 'zabbix-frontend-php=1:6.0.14+dfsg-1', 'zabbix-server-pgsql=1:6.0.14+dfsg-1+b1'),
    labels: zabbix,
  },
  { name: 'gitea', packages: from('conda-forge', 'gitea=1.25.5'), labels: gitea },
  { name: 'mlflow', packages: from('conda-forge', 'mlflow=3.10.1', ...PYTHON), labels: mlflow },
  { name: 'wagtail', packages: from('conda-forge', 'wagtail=7.3.1', ...PYTHON), labels: wagtail },
  { name: 'marquez', packages: from('maven', 'io.github.marquezproject:marquez-api:0.50.0'), labels: marquez },
  { name: 'miniflux', packages: from('go', 'miniflux.app/v2@v2.3.5'), labels: miniflux },
];
