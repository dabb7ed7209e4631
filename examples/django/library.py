"""A lending library in one file. `borrow` and `settle` each have a race, which FIXED=yes removes. `donate` has none."""
import json
import os
import sys
import uuid
from urllib.request import Request, urlopen

import django
from django.conf import settings

settings.configure(
    SECRET_KEY='example',
    ALLOWED_HOSTS=['localhost'],
    ROOT_URLCONF=__name__,
    DEFAULT_AUTO_FIELD='django.db.models.AutoField',
    USE_TZ=True,
    # The developer's own database. Within the fence, this address leads to a temporary server.
    DATABASES={'default': {
        'ENGINE': 'django.db.backends.postgresql', 'HOST': 'localhost', 'NAME': 'library', 'USER': 'library', 'PASSWORD': 'example',
    }},
)
django.setup()

from django.core.wsgi import get_wsgi_application
from django.db import connection, models, transaction
from django.http import JsonResponse
from django.urls import path


class Book(models.Model):
    copies = models.IntegerField()

    class Meta:
        app_label = 'library'


class Loan(models.Model):
    book = models.ForeignKey(Book, on_delete=models.PROTECT)
    receipt = models.UUIDField(default=uuid.uuid4)
    since = models.DateTimeField(auto_now_add=True)
    settled = models.BooleanField(default=False)

    class Meta:
        app_label = 'library'


def load(model, key):
    locks = os.environ.get('FIXED') == 'yes'
    return (model.objects.select_for_update() if locks else model.objects).get(pk=key)


@transaction.atomic
def borrow(request, key):
    book = load(Book, key)
    if book.copies == 0:
        return JsonResponse({'error': 'all copies are lent'}, status=409)
    book.copies -= 1
    book.save()
    return JsonResponse({'loan': Loan.objects.create(book=book).pk}, status=201)


@transaction.atomic
def settle(request, key):
    loan = load(Loan, key)
    if loan.settled:
        return JsonResponse({'error': 'the fee is paid'}, status=409)
    fee = json.dumps({'loan': loan.pk, 'cents': 150}).encode()
    urlopen(Request('https://payments.example/fees', fee, {'Content-Type': 'application/json'})).close()
    loan.settled = True
    loan.save()
    return JsonResponse({'settled': True})


def donate(request, key):
    Book.objects.filter(pk=key).update(copies=models.F('copies') + 1)
    return JsonResponse({'thanks': True})


urlpatterns = [path('books/<int:key>/loans', borrow), path('books/<int:key>/copies', donate), path('loans/<int:key>/fee', settle)]
application = get_wsgi_application()

if sys.argv[1:] == ['migrate']:
    with connection.schema_editor() as schema:
        schema.create_model(Book)
        schema.create_model(Loan)
    Book.objects.create(copies=4)
