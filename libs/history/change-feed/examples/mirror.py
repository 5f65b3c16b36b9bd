# Mirrors a relay's stream into mirror.json: python3 mirror.py NATS_URL… After a restart, it continues where that file ends.
import asyncio, base64, json, os, sys
import nats
from nats.js.api import AckPolicy, ConsumerConfig, DeliverPolicy

mirror = json.load(open("mirror.json")) if os.path.exists("mirror.json") else {"sequence": 0, "objects": {}}

def apply(message, sequence):
    event = message["data"]
    if event["type"] == "part":
        mirror["parts"] = (mirror["parts"] if event["index"] > 0 else "") + event["base64"]
    if "omitted" in event:
        event = json.loads(base64.b64decode(mirror.pop("parts")))
    if event["type"] == "reset":
        mirror["objects"] = {}
    if "ref" in event:
        key = "{resource}/{namespace}/{name}".format(**event["ref"])
        if event["type"] == "delete":
            mirror["objects"].pop(key, None)
        else:
            mirror["objects"][key] = event["after"]
        print(event["revision"], event["type"], key, flush=True)
    mirror.update(id=message["id"], sequence=sequence)
    with open("mirror.next", "w") as file:
        json.dump(mirror, file)
    os.replace("mirror.next", "mirror.json")

async def start_sequence(stream, after_gap):
    reset = int(json.loads((await stream.get_last_msg("KEELSON", "keelson.>")).data)["resetsequence"])
    try:  # A stream that was replaced, or has lost its end, no longer has the last message of the mirror.
        is_intact = json.loads((await stream.get_msg("KEELSON", mirror["sequence"] or 1)).data)["id"] == mirror.get("id")
    except nats.js.errors.NotFoundError:
        is_intact = False
    return max(mirror["sequence"] + 1, reset if after_gap else 0) if is_intact else reset

async def read_until_gap(stream, start):
    config = ConsumerConfig(deliver_policy=DeliverPolicy.BY_START_SEQUENCE, opt_start_seq=start, ack_policy=AckPolicy.NONE)
    consumer = await stream.pull_subscribe("keelson.>", stream="KEELSON", config=config)
    while True:
        for delivery in await consumer.fetch(timeout=5):
            message = json.loads(delivery.data)
            if message["data"]["type"] != "reset" and message.get("previous") != mirror.get("id", "none"):
                return print("gap before message", message["id"], file=sys.stderr)
            apply(message, delivery.metadata.sequence.stream)

async def main():
    after_gap = False
    while True:  # After a gap, an error or five idle seconds, a new consumer starts.
        try:
            async with await nats.connect(sys.argv[1:], allow_reconnect=False) as connection:
                stream = connection.jetstream()
                start, after_gap = await start_sequence(stream, after_gap), False
                await read_until_gap(stream, start)
                after_gap = True
        except (nats.errors.Error, asyncio.TimeoutError, OSError):
            pass
        await asyncio.sleep(0.5)

asyncio.run(main())
