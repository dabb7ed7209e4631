import os

import django
from django.conf import settings
from django.db import connection, models, transaction
from django.db.models import F

from server import ADVISORY_LOCK, SQLITE_FILE, retry, serve

POSTGRES = {'ENGINE': 'django.db.backends.postgresql', 'NAME': os.environ.get('PGDATABASE')}
OPTIONS = {"transaction_mode": "IMMEDIATE"} if os.environ.get('FIX') == 'immediate' else {}
SQLITE = {'ENGINE': 'django.db.backends.sqlite3', 'NAME': SQLITE_FILE, 'OPTIONS': OPTIONS}
settings.configure(DATABASES={'default': SQLITE if SQLITE_FILE else POSTGRES})
django.setup()


def model(table, **fields):
    meta = type('Meta', (), {'app_label': 'shop', 'db_table': table})
    return type(table, (models.Model,), {'__module__': __name__, 'Meta': meta, **fields})


Item = model('items', stock=models.IntegerField())
Booking = model('bookings', room_id=models.IntegerField())
Member = model('members', name=models.TextField())
Tag = model('tags', name=models.TextField(primary_key=True))


def buy():
    item = Item.objects.get(id=1)
    item.stock -= 1
    item.save()


def buy_lock():
    with transaction.atomic():
        item = Item.objects.select_for_update().get(id=1)
        item.stock -= 1
        item.save()


def buy_compute():
    item = Item.objects.get(id=1)
    item.stock = F('stock') - 1
    item.save()


def buy_immediate():
    with transaction.atomic():
        buy()


def book(is_serializable=False):
    with transaction.atomic():
        if is_serializable:
            connection.cursor().execute('SET TRANSACTION ISOLATION LEVEL SERIALIZABLE')
        if Booking.objects.filter(room_id=1).count() >= 1:
            return False
        Booking.objects.create(room_id=1)


def book_isolation():
    return retry(lambda: book(True))


def join():
    if Member.objects.filter(name='ann').exists():
        return False
    Member.objects.create(name='ann')


def join_statement():
    with transaction.atomic():
        connection.cursor().execute(ADVISORY_LOCK)
        return join()


def tag():
    if not Tag.objects.filter(name='new').exists():
        Tag.objects.create(name='new')


def tag_upsert():
    if not Tag.objects.filter(name='new').exists():
        Tag.objects.get_or_create(name='new')


serve(globals(), lambda: connection.close())
