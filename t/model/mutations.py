"""Deliberate bugs in fs/. mutate.py builds a mount with each, and the seed must then fail.

The seeds of MUTATIONS are those of generate.py, and the seeds of SIMULATED those of t/sim/mountsim.
"""
from typing import NamedTuple


class Mutation(NamedTuple):
    seed: int
    file: str
    old: str    # occurs exactly once in the file
    new: str


MUTATIONS = {
    "cache-keeps-old-value": Mutation(
        1, "fs/cache/facts.c", "znode->value->mzxid == stat->mzxid", "true"),
    "cache-keeps-old-acl": Mutation(
        1, "fs/cache/facts.c", "acl_check(znode);", ""),
    "listing-denies-its-names": Mutation(
        1, "fs/cache/listing.c", "!listing || name_set_has(listing, path) ||", "!listing ||"),
    "setgid-is-not-inherited": Mutation(
        6, "fs/modes/birth.c", "passes_group_on ? of_dir.gid : caller->group", "caller->group"),

    "no-event-for-create": Mutation(
        2, "fs/events/change_raise.c", "inject_created(fs, parent, path);\n\telse", ";\n\telse"),
    "no-event-for-write": Mutation(
        2, "fs/events/change_raise.c", "inject_modified(fs, node);", ";"),
    "no-event-for-chmod": Mutation(
        2, "fs/events/change_raise.c", "inject_attrs(fs, dir, path);", ";"),
    "no-events-after-outage": Mutation(
        4, "fs/events/change.c", "compare_begin(fs->events.compare, true);", ""),
    "no-event-for-missed-name": Mutation(
        4, "fs/events/compare.c", "changed->kind == ZK_CHANGED_CHILDREN", "true"),
    "refusal-is-taken-for-no-change": Mutation(
        4, "fs/events/compare.c", "begin_walk(compare);\n\t\treturn;", ""),
    "proof-keeps-changed-acl": Mutation(
        4, "fs/cache/proof.c", "znode_outdate(cache, &changed);", ";"),

    "commit-does-not-compare": Mutation(
        1, "fs/handle/content.c", "compares ? COMMIT_COMPARE : COMMIT_OVER", "COMMIT_OVER"),
    "append-ignores-rivals": Mutation(
        1, "fs/file/commit_send.c", "newest->value, newest->value->version", "newest->value, -1"),
    "descriptor-keeps-old-version": Mutation(
        1, "fs/handle/content.c", "(offset == 0 && content->first_read_done)", "false"),
    "descriptor-survives-expiry": Mutation(
        2, "fs/file/outage.c", "handle->lost = true;", "handle->lost = false;"),
    "killed-writer-commits": Mutation(
        9, "fs/file/closer.c", "death.signal == 0 || death.signal == SIGPIPE", "true"),
    "nested-close-commits": Mutation(
        13, "fs/file/closer.c", "glance.holds ? KEEPS : 0", "0"),
    "sync-keeps-cache": Mutation(
        1, "fs/file/sync.c", "znode_check_again(fs->cache);", ""),

    "reader-ignores-writer": Mutation(
        2, "fs/lock/contender.c", "(a->exclusive || b->exclusive)", "b->exclusive"),
    "grant-without-listing": Mutation(
        3, "fs/lock/contenders.c", "} else {\n\t\t\tcontender->state = LOOKING;",
        "} else {\n\t\t\tcontender->state = HELD;\n\t\t\tcontender_tell(contender, 0);"),
    "broken-lock-goes-unnoticed": Mutation(
        2, "fs/lock/contenders.c", "contender_take_deletion(holder);", ";"),
    "commit-without-fence": Mutation(
        2, "fs/core/checks.c", "bytes_of_text(chosen.paths[i]), -1", 'bytes_of_text("/"), -1'),

    "mv-keeps-mode-of-target": Mutation(
        1, "fs/names/rename.c", "!attrs_differences(&source, &target)", "true"),
    "mv-of-tree-drops-attributes": Mutation(
        3, "fs/names/rename_tree.c", "&step->item->acls, attrs, is_inside",
        "&step->item->acls, &(struct attrs){.narrowing = attrs->narrowing}, is_inside"),
    "chgrp-is-ignored": Mutation(
        1, "fs/names/attr.c", "FUSE_SET_ATTR_GID ? ATTRS_GID : 0u", "0u"),

    "defaults-are-stored": Mutation(
        2, "fs/base/attrs.c", "!stored->has && !needs_entry(&shown, change)", "false"),
    "chmod-of-directory-does-not-walk": Mutation(
        6, "fs/modes/attr_store.c", "!error && store->must_walk", "false"),
    "wider-mode-keeps-narrowing": Mutation(
        6, "src/client/privacy.c", "result = base;", ""),
    "protected-file-looks-public": Mutation(
        10, "fs/base/attrs.c", "stored->is_protected && !options->has_file_mode", "false"),
}

SIMULATED = {
    "restore-goes-unnoticed": Mutation(
        25, "fs/events/compare.c", "was_restored(compare) || contradicts_node(compare->fs, znode)",
        "false"),
    "old-deletion-hides-new-one": Mutation(
        777, "fs/events/path_ring.c", "slot && slot->zxid >= zxid", "slot"),
    "forgotten-file-loses-write": Mutation(
        74, "fs/events/change_one_shot.c", "node->znode->watchers.changed = true;", ";"),

    "lease-is-used-after-its-end": Mutation(
        16, "fs/session/gate.c", "if (fresh_left_ms(fs) == 0 ||",
        "if (!fs->fresh.lease.is_held ||"),
    "change-keeps-kernel-attributes": Mutation(
        17, "fs/core/inval.c", "&& !inval_cached(fs, node))", "&& false)"),
    "failed-sync-answers-nobody": Mutation(
        2, "fs/session/gate.c", "request_reply_error(request, error);", ";"),
    "kernel-cache-outlasts-lease": Mutation(
        174, "fs/core/fresh.c", "fs->options->nocto || cache_ms == 0", "true"),
    "invalidation-overtakes-answer": Mutation(
        352, "fs/core/inval.c", "node->slot.lookup_count > 0", "false"),

    "fired-watch-stays-armed": Mutation(
        1, "fs/cache/ask.c", "trust_note_armed(znode, znode->trust.armed & ~watches);", ""),
    "cache-never-shrinks": Mutation(
        1, "fs/cache/entry.c", "i < SLICE_COUNT", "false"),
    "forgotten-inode-stays": Mutation(
        1, "fs/inode/node.c", "node->slot.lookup_count -= lookup_count;",
        "node->slot.lookup_count -= lookup_count > 0;"),

    "mkdir-overtakes-invalidation": Mutation(
        373, "fs/events/inject_answer.c", "node_note_being_set(command->node);", ";"),
    "refusal-is-shared": Mutation(
        841, "fs/cache/ask.c", "waiter->answer.joined = znode->asking.asked;", ""),
    "lookup-retypes-held-node-silently": Mutation(
        1457, "fs/events/change_raise.c", "(is_relinked || node->kind != kind))",
        "(is_relinked || node->kind != kind) && node_is_live(node))"),
    "kept-list-hides-forgotten-name": Mutation(
        2290, "fs/events/compare_forgotten.c",
        "!map_find(&compare->old_lists, zk_path_parent(path)) &&",
        ""),
    "stat-misses-type-of-earlier-waiter": Mutation(
        220, "fs/names/attr.c", "!node->attached || !change_is_of_value",
        "node->attached && !change_is_of_value"),
    "possible-directory-is-cached": Mutation(
        36, "fs/request/shown.c", "may_have_become_dir(fs_cache(fs), node) ||", ""),
    "restored-directory-stays-file": Mutation(
        121, "fs/events/change_forgotten.c", "has_other_type(fs, record, znode);",
        "(record->czxid == znode->stat.czxid && has_other_type(fs, record, znode));"),
    "empty-root-is-not-compared": Mutation(
        127, "fs/events/compare_names.c", " || compare->has_gone_back;", ";"),
    "removed-directory-is-shown-by-name": Mutation(
        3550, "fs/names/gone.c", " && !(dir && dir->locked.dir && fresh_has_hidden_writes(fs))",
        " && (dir || true)"),
    "forgotten-file-loses-replacement": Mutation(
        313, "fs/events/change_one_shot.c", " || !node_is_dir(node))", ")"),
}
