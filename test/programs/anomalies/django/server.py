"""A faulty and a fixed route for each anomaly in docs/reference/fixing-violations.md, with Django."""
import os
from urllib.request import urlopen

import dj_database_url
import django
import pymysql
from django.conf import settings
from django.core.cache import cache
from django.core.servers.basehttp import run
from django.core.wsgi import get_wsgi_application
from django.db import IntegrityError, models, transaction
from django.db.models import F, Sum
from django.http import HttpResponse
from django.urls import path
from psycopg.errors import CheckViolation

pymysql.install_as_MySQLdb()
settings.configure(
    ALLOWED_HOSTS=["127.0.0.1"],
    CACHES={
        "default": {
            "BACKEND": "django.core.cache.backends.redis.RedisCache",
            "LOCATION": os.environ.get("CACHE_URL", ""),
        }
    },
    DATABASES={"default": dj_database_url.config("DB_URL")},
    LOGGING={
        "version": 1,
        "handlers": {"console": {"class": "logging.StreamHandler"}},
        "root": {"handlers": ["console"]},
    },
    ROOT_URLCONF=__name__,
)
django.setup()


def model(name, **fields):
    meta = type("Meta", (), {"app_label": "shop", "db_table": name.lower()})
    key = models.AutoField(primary_key=True)
    return type(name, (models.Model,), {"__module__": __name__, "Meta": meta, "id": key, **fields})


Product = model("Product", stock=models.IntegerField(), reviews=models.IntegerField())
Purchase = model("Purchase", email=models.TextField())
Review = model("Review", product_id=models.IntegerField())
Subscriber = model("Subscriber", email=models.TextField())
Seat = model("Seat", email=models.TextField(null=True))
Shift = model("Shift")
Doctor = model("Doctor", shift_id=models.IntegerField(), on_call=models.BooleanField())
Account = model("Account", balance=models.IntegerField())
Article = model("Article", title=models.TextField(), version=models.IntegerField())


class Faulty:
    def restock(self, id):
        product = Product.objects.get(pk=id)
        product.stock += 5
        product.save()

    def subscribe(self, email):
        if not Subscriber.objects.filter(email=email).exists():
            Subscriber.objects.create(email=email)

    def book(self, id, email):
        seat = Seat.objects.get(pk=id)
        if seat.email is not None:
            return False
        seat.email = email
        seat.save()

    def leave(self, id, shift):
        with transaction.atomic():
            if Doctor.objects.filter(shift_id=shift, on_call=True).count() > 1:
                Doctor.objects.filter(pk=id).update(on_call=False)

    def total(self):
        return Account.objects.get(pk=1).balance + Account.objects.get(pk=2).balance

    def rename(self, id, title):
        Article.objects.filter(pk=id).update(title=title)
        cache.delete(f"page:{id}")

    def page(self, id):
        return cache.get_or_set(f"page:{id}", lambda: render(Article.objects.get(pk=id)))

    def buy(self, id, email):
        if Product.objects.get(pk=id).stock == 0:
            return False
        with transaction.atomic():
            Purchase.objects.create(email=email)
            send_receipt(email)
            Product.objects.filter(pk=id).update(stock=F("stock") - 1)

    def transfer(self, source, target):
        with transaction.atomic():
            Account.objects.filter(pk=source).update(balance=F("balance") - 10)
            Account.objects.filter(pk=target).update(balance=F("balance") + 10)

    def review(self, id):
        with transaction.atomic():
            Review.objects.create(product_id=id)
            Product.objects.filter(pk=id).update(reviews=F("reviews") + 1)


class Fixed:
    def restock(self, id):
        Product.objects.filter(pk=id).update(stock=F("stock") + 5)

    def subscribe(self, email):
        Subscriber.objects.get_or_create(email=email)

    def book(self, id, email):
        return Seat.objects.filter(pk=id, email=None).update(email=email) == 1

    def leave(self, id, shift):
        with transaction.atomic():
            Shift.objects.select_for_update().get(pk=shift)
            if Doctor.objects.filter(shift_id=shift, on_call=True).count() > 1:
                Doctor.objects.filter(pk=id).update(on_call=False)

    def total(self):
        return Account.objects.filter(pk__in=[1, 2]).aggregate(total=Sum("balance"))["total"]

    def rename(self, id, title):
        Article.objects.filter(pk=id).update(title=title, version=F("version") + 1)

    def page(self, id):
        article = Article.objects.get(pk=id)
        return cache.get_or_set(f"page:{id}:{article.version}", lambda: render(article))

    def buy(self, id, email):
        if Product.objects.get(pk=id).stock == 0:
            return False
        with transaction.atomic():
            Purchase.objects.create(email=email)
            transaction.on_commit(lambda: send_receipt(email))
            Product.objects.filter(pk=id).update(stock=F("stock") - 1)

    def transfer(self, source, target):
        with transaction.atomic():
            list(Account.objects.select_for_update().filter(pk__in=[source, target]).order_by("pk"))
            Account.objects.filter(pk=source).update(balance=F("balance") - 10)
            Account.objects.filter(pk=target).update(balance=F("balance") + 10)

    def review(self, id):
        with transaction.atomic():
            Product.objects.filter(pk=id).update(reviews=F("reviews") + 1)
            Review.objects.create(product_id=id)


def render(article):
    return f"<h1>{article.title}</h1>"


def send_receipt(email):
    with urlopen(os.environ["MAIL_URL"] + "/send", email.encode()) as response:
        response.read()


def answer(request, variant, name):
    """/fixed/book?id=1 calls Fixed().book(id="1"). False and a violated CHECK answer 409."""
    routes = {"faulty": Faulty, "fixed": Fixed}[variant]()
    try:
        result = getattr(routes, name)(**request.GET.dict())
    except IntegrityError as error:
        if not isinstance(error.__cause__, CheckViolation):
            raise
        result = False
    status = 409 if result is False else 200
    return HttpResponse(str(result), content_type="text/plain", status=status)


urlpatterns = [path("<variant>/<name>", answer)]
run("127.0.0.1", int(os.environ["PORT"]), get_wsgi_application(), threading=True)
