"""A WSGI application that uses its client before gunicorn forks."""

import json
import os

import replog

client = replog.Client()
client.append(f"{os.environ['PREFIX']}/all", "preloaded", create=True)


def app(request, start_response):
    name = os.environ["PREFIX"] + request["PATH_INFO"]
    client.append(name, request["PATH_INFO"], create=True)
    client.append(f"{os.environ['PREFIX']}/all", request["PATH_INFO"])
    start_response("200 OK", [])
    return [json.dumps([os.getpid(), client.read(name).values]).encode()]
