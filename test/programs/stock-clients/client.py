"""Adds 1 to a balance, or posts a charge, with a stock configuration. The argument names the library."""
import asyncio
import importlib
import sys

API = "https://api.example.com/charges"
DEPOSIT = "UPDATE wallet SET balance = balance + 1"
POSTGRES = "postgresql://shop:whatever@db/shop_development"

name = sys.argv[1]
library = importlib.import_module(name)


async def with_asyncpg():
    await (await library.connect(POSTGRES)).execute(DEPOSIT)


if name == "urllib.request":
    library.urlopen(API, b"").read()
elif name in ("requests", "httpx"):
    library.post(API).raise_for_status()
elif name == "psycopg":
    library.connect(POSTGRES, autocommit=True, sslmode=sys.argv[2]).execute(DEPOSIT)
elif name == "asyncpg":
    asyncio.run(with_asyncpg())
elif name == "pymysql":
    connection = library.connect(host="db", user="root", password="whatever", autocommit=True)
    connection.select_db("shop_development")
    connection.cursor().execute(DEPOSIT)
else:
    library.from_url(sys.argv[2]).incr("balance")
