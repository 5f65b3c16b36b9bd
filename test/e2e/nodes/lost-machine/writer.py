# `writer.py NAME HOST` inserts rows through a pool of libpq connections with default settings. For each committed row, it
# prints the row's key and the server's address.
import sys
import time

import psycopg2.pool

pool = psycopg2.pool.SimpleConnectionPool(1, 1, host=sys.argv[2], user="postgres")
for number in range(100_000):
    time.sleep(0.1)
    try:
        connection = pool.getconn()
        try:
            with connection, connection.cursor() as cursor:
                cursor.execute("INSERT INTO rows VALUES (%s) RETURNING key, inet_server_addr()", [f"{sys.argv[1]}-{number}"])
                row = cursor.fetchone()
            print("committed", *row, flush=True)
        finally:
            pool.putconn(connection)
    except psycopg2.Error as error:
        print("failed", repr(error), flush=True)
