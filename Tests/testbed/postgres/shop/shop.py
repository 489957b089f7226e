"""A Django application with a connection pool. It knows nothing of failovers, and uses DATABASE_URL as it is.

POST /NAME stores a row, and returns the timeline of the server that committed it.
"""
from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.db import connection
from django.http import HttpResponse
from django.urls import path

settings.configure(ROOT_URLCONF=__name__, ALLOWED_HOSTS=["*"], SECRET_KEY="test", USE_TZ=True,
                   DATABASES={"default": {"ENGINE": "pooled", "NAME": "shop"}})
application = get_wsgi_application()


def store(request, name):
    with connection.cursor() as cursor:
        cursor.execute("INSERT INTO rows VALUES (%s) RETURNING timeline", [name])
        return HttpResponse(cursor.fetchone()[0])


urlpatterns = [path("<name>", store)]
