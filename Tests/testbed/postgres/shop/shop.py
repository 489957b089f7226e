"""A Django application with a connection pool. It knows nothing of failovers: it reads DATABASE_URL, and no more.

POST /NAME stores a row, and returns the timeline of the server that committed it.
"""
import os
from urllib.parse import urlsplit

from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.db import models
from django.db.models.expressions import RawSQL
from django.http import HttpResponse
from django.urls import path

url = urlsplit(os.environ["DATABASE_URL"])
settings.configure(ROOT_URLCONF=__name__, ALLOWED_HOSTS=["*"], SECRET_KEY="test", DATABASES={"default": {
    "ENGINE": "django.db.backends.postgresql", "HOST": url.hostname, "PORT": url.port, "NAME": url.path[1:],
    "USER": url.username, "PASSWORD": url.password, "CONN_HEALTH_CHECKS": True, "OPTIONS": {"pool": True}}})
application = get_wsgi_application()


class Row(models.Model):
    name = models.TextField(primary_key=True)
    timeline = models.TextField(db_default=RawSQL("left(pg_walfile_name(pg_current_wal_lsn()), 8)", []))

    class Meta:
        app_label = "shop"
        db_table = "rows"


urlpatterns = [path("<name>", lambda request, name: HttpResponse(Row.objects.create(name=name).timeline))]
