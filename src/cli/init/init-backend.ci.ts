import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, it } from 'vitest';
import { whyNoFence } from '../../services/real-runner/index.ts';
import { DEBIAN_PYTHON, initIn, SHOP_DESCRIPTION } from './testing.ts';

const root = mkdtempSync(join(tmpdir(), 'lightcone-backend-'));
afterAll(() => rmSync(root, { recursive: true }));

const hasDjango = ['django', 'psycopg2'].every((name) => existsSync(`/usr/lib/python3/dist-packages/${name}`));
const hasFence = whyNoFence() === null;
const SECRET = 'wq7Lk2-real-Secret-9';

const DJANGO = {
  ...DEBIAN_PYTHON,
  '.env': `DB_PASSWORD=${SECRET}\nSECRET_KEY=${SECRET}-key\n`,
  'openapi.json': SHOP_DESCRIPTION,
  'manage.py': `import os, sys
from django.core.management import execute_from_command_line
os.environ.setdefault('DJANGO_SETTINGS_MODULE', 'shop.settings')
execute_from_command_line(sys.argv)
`,
  'shop/__init__.py': '',
  'shop/settings.py': `import os
SECRET_KEY = os.environ['SECRET_KEY']
DEBUG = True
ROOT_URLCONF = 'shop.urls'
INSTALLED_APPS = ['shop']
DEFAULT_AUTO_FIELD = 'django.db.models.AutoField'
DATABASES = {'default': {
    'ENGINE': 'django.db.backends.postgresql', 'HOST': 'db', 'NAME': 'shop', 'USER': 'shop', 'PASSWORD': os.environ['DB_PASSWORD']}}
`,
  'shop/models.py': `from django.db import models
class Item(models.Model):
    stock = models.IntegerField(default=1)
`,
  'shop/urls.py': `from urllib.request import urlopen
from django.http import JsonResponse
from django.shortcuts import get_object_or_404
from django.urls import path
from .models import Item
def create(request):
    return JsonResponse({'id': Item.objects.create().id}, status=201)
def order(request, id):
    item = get_object_or_404(Item, id=id)
    if item.stock == 0:
        return JsonResponse({'error': 'sold out'}, status=409)
    urlopen('http://payments.example/charges', b'')
    item.stock -= 1
    item.save()
    return JsonResponse({}, status=201)
urlpatterns = [path('items', create), path('items/<int:id>/orders', order)]
`,
};

it.skipIf(!hasDjango || !hasFence)('check finds the race of a Django project with the file of init', { timeout: 240_000 }, async () => {
  const folder = join(root, 'django');
  const { out, definition, runNext } = await initIn(folder, DJANGO);
  expect(out).toContain('2 of 2 that write succeed');
  expect(out).toContain('Next: npx lightcone check ./lightcone/program.mjs');
  expect(definition).toContain("'http://payments.example': ()");
  expect(out + definition).not.toContain(SECRET);
  expect(readdirSync(join(folder, 'lightcone'))).toEqual(['program.mjs']);
  expect(await runNext('--faults none')).toMatchObject({ code: 1, out: expect.stringMatching(/UPDATE.*shop_item/) });
});

it.skipIf(!hasFence)('init writes the file for a service that is not installed, and says so', { timeout: 60_000 }, async () => {
  const { out, definition } = await initIn(join(root, 'absent'), { Procfile: 'web: absent-server --port $PORT' });
  expect(out).toMatch(/The trial run failed.*absent-server.*Install the project's dependencies first/s);
  expect(definition).toContain("command: 'absent-server --port $PORT'");
});

it('without the tools of the fence, init runs nothing and writes what it has read', { timeout: 60_000 }, async () => {
  const folder = join(root, 'no-fence');
  const unshare = { 'tools/unshare': '#!/bin/sh\necho "not permitted" >&2; exit 1\n' };
  const PATH = `${join(folder, 'tools')}:${process.env.PATH}`;
  const { out, definition } = await initIn(folder, { ...unshare, Procfile: 'web: touch started' }, '', { PATH });
  expect(out).toMatch(/Nothing was run.*--no-fence/);
  expect(definition).toContain("command: 'touch started'");
  expect(existsSync(join(folder, 'started'))).toBe(false);
});

it('with --no-fence, init runs no migration while a setting names a real server', { timeout: 60_000 }, async () => {
  const files = { Procfile: 'web: touch started', 'config.yml': 'database:\n  host: db.invalid\n  port: 5432', Gemfile: "gem 'pg'" };
  const { out } = await initIn(join(root, 'unreplaced'), files, '--no-fence');
  expect(out).toMatch(/Nothing was run.*config\.yml:2 names db\.invalid.*--operations --no-fence/s);
  expect(existsSync(join(root, 'unreplaced', 'started'))).toBe(false);
});

it('with --no-fence, record warns and shows each guessed command before it runs', { timeout: 120_000 }, () => {
  const folder = join(root, 'guessed');
  mkdirSync(folder);
  writeFileSync(join(folder, 'Procfile'), 'web: cp -n printed seen');
  const command = fileURLToPath(new URL('../../../bin/lightcone.js', import.meta.url));
  spawnSync('sh', ['-c', '"$0" "$1" record --no-fence 2>printed', process.execPath, command], { cwd: folder });
  expect(readFileSync(join(folder, 'seen'), 'utf8')).toMatch(/your files are not protected.*real files:\n {2}cp -n printed seen\n/s);
});
