from django.db import models


class Card(models.Model):
    balance = models.IntegerField()


class Payment(models.Model):
    card = models.ForeignKey(Card, on_delete=models.PROTECT)
    amount = models.PositiveIntegerField()
