from django.db import migrations, models


def primary_key():
    return models.AutoField(auto_created=True, primary_key=True, serialize=False, verbose_name='ID')


class Migration(migrations.Migration):
    initial = True
    operations = [
        migrations.CreateModel('Card', [('id', primary_key()), ('balance', models.IntegerField())]),
        migrations.CreateModel('Payment', [
            ('id', primary_key()),
            ('card', models.ForeignKey('shop.Card', on_delete=models.PROTECT)),
            ('amount', models.PositiveIntegerField()),
        ]),
        migrations.RunSQL('INSERT INTO shop_card (balance) VALUES (100)'),
    ]
