"""Runs the lines of standard input with PyMySQL, and prints rows and errors like the mysql client.

Usage: MYSQL_PWD=PASSWORD pymysql_client.py HOST PORT
A line is a statement, "kill ID", "ping", "stream QUERY", or "\\! echo TEXT".
"""

import os
import sys

import pymysql
from pymysql.constants import CLIENT

ECHO = "\\! echo "


def run(connection, line):
    command, _, argument = line.partition(" ")
    if command == "kill":
        connection.kill(int(argument))
    elif command == "ping":
        connection.ping(reconnect=False)
        connection.select_db("demo")
    else:
        streams = command == "stream"
        cursor = connection.cursor(pymysql.cursors.SSCursor if streams else None)
        cursor.execute(argument if streams else line)
        while True:
            for row in cursor.fetchall():
                print(*row, sep="\t")
            if not cursor.nextset():
                break


def main():
    connection = pymysql.connect(
        host=sys.argv[1],
        port=int(sys.argv[2]),
        user="app",
        password=os.environ["MYSQL_PWD"],
        database="demo",
        autocommit=True,
        local_infile=True,
        client_flag=CLIENT.MULTI_STATEMENTS,
    )
    for line in sys.stdin:
        if line.startswith(ECHO):
            print(line.removeprefix(ECHO), end="", flush=True)
            continue
        try:
            run(connection, line.strip().removesuffix(";"))
        except pymysql.MySQLError as error:
            print("ERROR", *error.args)


if __name__ == "__main__":
    main()
