# `client.py HOST:PORT sending|waiting` makes gRPC calls with default settings, until an error or another answer.
import sys
import time

import grpc

channel = grpc.insecure_channel(sys.argv[1])
answer = channel.unary_unary("/test/first")(b"")
print(answer.decode(), flush=True)
while answer == b"victim":
    time.sleep(0.2)
    answer = channel.unary_unary("/test/" + sys.argv[2])(b"")
print(answer.decode())
