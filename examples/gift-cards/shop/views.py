from django.db import transaction
from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.views.decorators.http import require_POST

from .models import Card, Payment


def home(request):
    return render(request, 'home.html', {'card': Card.objects.first()})


@require_POST
@transaction.atomic
def pay(request):
    amount = int(request.POST['amount'])
    card = Card.objects.get(pk=1)
    if card.balance < amount:
        return HttpResponse('The balance is too low', status=409)
    card.balance -= amount
    card.save()
    Payment.objects.create(card=card, amount=amount)
    return redirect('/')
