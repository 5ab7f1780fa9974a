#!/usr/bin/env python3
"""Usage: MYSQL_PWD=… sqlalchemy_writer.py HOST PORT

Writes through an SQLAlchemy pool over PyMySQL and prints one line per attempt. SETTINGS=1 enables
the settings for fast failover; copy them into your application. TLS=1 encrypts without verifying the
certificate.
"""
import os
import sys
import threading
import time
import uuid

from sqlalchemy import create_engine, event, text
from sqlalchemy.engine import URL

HOST, PORT = sys.argv[1], int(sys.argv[2])
SETTINGS = "SETTINGS" in os.environ

options = {"connect_args": {}}
if SETTINGS:
    options = {
        # Detect closed connections before the application gets them.
        "pool_pre_ping": True,
        # A hung server never closes a connection. In seconds; the read timeout must exceed your
        # longest statement.
        "connect_args": {"connect_timeout": 2, "read_timeout": 10, "write_timeout": 10},
    }
if "TLS" in os.environ:
    options["connect_args"]["ssl"] = {"check_hostname": False}
url = URL.create("mysql+pymysql", os.environ.get("MYSQL_USER", "app"), os.environ.get("MYSQL_PWD"), HOST, PORT, "demo")
engine = create_engine(url, **options)

if SETTINGS:

    @event.listens_for(engine, "handle_error")
    def throw_read_only_connections_away(context):
        if getattr(context.original_exception, "args", (0,))[0] in (1290, 1836):
            context.is_disconnect = True


def work(worker):
    while True:
        server, what, error = "-", "ok", ""
        note = uuid.uuid4().hex
        try:
            with engine.begin() as connection:
                server = connection.execute(text("SELECT @@server_id")).scalar()
                connection.execute(text("INSERT INTO notes (note) VALUES (:note)"), {"note": note})
        except Exception as e:
            what, error = "failed", " ".join(str(getattr(e, "orig", None) or e).split())
        print(f"{time.time() * 1000:.0f}\t{worker}\t{what}\t{server}\t{note}\t{error}\n", end="", flush=True)
        time.sleep(0.1)


for number in (1, 2):
    threading.Thread(target=work, args=(number,)).start()
