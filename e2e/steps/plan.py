"""The order of the steps, what each one needs, and the parts."""

from collections.abc import Callable
from typing import Optional

from . import basic, commands, disks, first_hour, machines, platforms, pods, production, recovery, scaling, tokens
from .cluster import Cluster
from .load import Load

Step = Callable[[Cluster, Load], Optional[str]]  # returns a remark for the last table

# Every run keeps this order. Each step names the earlier ones whose state it needs; one that needs none installs a new release.
STEPS: dict[Step, list[Step]] = {
    basic.install: [],
    basic.helm_test: [basic.install],
    basic.readme: [basic.install],
    basic.image: [basic.install],
    pods.tail: [basic.install],
    basic.rights: [basic.install],
    basic.policy: [basic.install],
    basic.acceptance: [basic.install],
    pods.master_pod: [basic.install],
    pods.secondary_pod: [basic.install],
    pods.lost_claim: [basic.install],
    basic.master_claim: [basic.install],
    pods.lost_majority: [basic.install],
    basic.scale: [basic.install],
    pods.rotate_secret: [basic.install],
    pods.api_down: [basic.install],
    pods.chaos: [basic.install],
    pods.reinstall: [basic.install],  # the load does not reach the new Service
    basic.intact: [basic.install],
    pods.secure: [basic.install],
    basic.strangers: [],
    tokens.default_tokens: [],
    tokens.sidecar: [],
    production.released: [],
    production.upgrade: [production.released],
    production.rollback: [production.upgrade],
    machines.rescue: [production.upgrade],  # a single master, so it precedes production
    production.production: [production.upgrade],
    disks.compaction: [production.production],
    production.active_pod: [production.production],
    disks.stalled_disk: [production.production],
    machines.drain: [production.production],
    machines.cut_link: [production.production],
    machines.lost_node: [production.production],
    machines.no_leader: [production.production],
    production.pause: [production.production],
    production.rollout: [production.production],
    disks.restore: [production.production, production.active_pod],  # an archive, and a takeover
    disks.backfill: [],
    commands.helm4: [],
    recovery.recover_secondary: [],
    recovery.copied: [],
    commands.commands: [],
    commands.commands_production: [],
    first_hour.first_hour: [],
    platforms.same_objects: [],
    platforms.wrong_claims: [],
    platforms.quota: [],
    platforms.subchart: [],
    platforms.applied: [],
    tokens.synced: [],
    scaling.full_machines: [],
    scaling.autoscalers: [scaling.full_machines],
    scaling.appends_alone: [scaling.autoscalers],
    scaling.readers: [scaling.autoscalers],
    scaling.fewer_machines: [scaling.autoscalers],
    scaling.stopped: [scaling.autoscalers],
}
PARTS: dict[str, list[Step]] = {
    "basic": [basic.install, basic.helm_test, basic.readme, basic.image, basic.rights, basic.policy, basic.acceptance,
              basic.master_claim, basic.scale, basic.intact, basic.strangers],
    "production": [production.released, production.upgrade, production.production, production.active_pod, production.pause,
                   production.rollout],
    "pods": [pods.tail, pods.master_pod, pods.secondary_pod, pods.lost_claim, pods.lost_majority, pods.rotate_secret, pods.api_down,
             pods.chaos, pods.reinstall, basic.intact, pods.secure, tokens.default_tokens, tokens.sidecar, production.rollback],
    "machines": [machines.rescue, machines.drain, machines.cut_link, machines.lost_node, machines.no_leader],
    "disks": [disks.compaction, disks.stalled_disk, disks.restore, disks.backfill],
    "recovery": [recovery.recover_secondary, recovery.copied],
    "commands": [commands.helm4, commands.commands],
    "commands-production": [commands.commands_production],
    "platforms": [first_hour.first_hour, platforms.same_objects, platforms.wrong_claims, platforms.quota, platforms.subchart, platforms.applied,
                  tokens.synced],
    "scaling": [scaling.full_machines, scaling.autoscalers, scaling.appends_alone, scaling.readers, scaling.fewer_machines, scaling.stopped],
}
GATE = ("basic", "production")
# what these steps need of the adapter
FAULTS: dict[Step, str] = {pods.api_down: "api", machines.rescue: "node", machines.cut_link: "link", machines.lost_node: "node",
                           scaling.fewer_machines: "node"}

if strays := set(STEPS) ^ {step for part in PARTS.values() for step in part}:
    raise ValueError(f"a step must be both in STEPS and in PARTS: {', '.join(sorted(step.__name__ for step in strays))}")


def steps_of(*parts: str) -> list[Step]:
    """The steps of these parts and all that they need, in order."""
    chosen = {step for part in parts for step in PARTS[part]}
    for step in reversed(STEPS):
        if step in chosen:
            chosen.update(STEPS[step])
    return [step for step in STEPS if step in chosen]
