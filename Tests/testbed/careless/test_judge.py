"""Tests of the oracle, with invented reports. Tests/Long/careless runs them first."""

import unittest

from judge import Judge
from statements import Moment, statements
from table import SEEDS_PER_ROUND, deal
from witness import Report, Server

RESTORE = ("clusterctl backup restore shop_db --yes", "shop_db restored on host1")


class JudgeTests(unittest.TestCase):
    def setUp(self):
        """The database has written the rows 10, 20 and 30. A backup has run from 15 to 25."""
        self.judge = Judge()
        self.time = 0
        self.start([])
        for row in 10, 20, 30:
            self.judge.read([Report(row, "wrote", self.server, self.file, frozenset([row]))])
        self.time = 100

    def start(self, rows, slot="1", is_mounted=True, is_database=True):
        self.time += 1
        self.file = f"file{self.time}"
        self.server = Server("db", "shop_db", slot, "host1", "", is_database, is_mounted, place={"shop_db"})
        self.judge.read([Report(self.time, "found", self.server, self.file, frozenset(rows))])

    def say(self, command, output, services=(), moment=Moment(15, 25)):
        self.time += 1
        self.judge.statements += statements(command, self.time, output, [moment], lambda: services)

    def assert_faults(self, count):
        self.judge.end_step(self.time)
        self.assertEqual(len(self.judge.faults), count, self.judge.faults)

    def test_restart_with_all_rows_is_no_fault(self):
        self.start([10, 20, 30, 31])
        self.assert_faults(0)

    def test_missing_last_row_is_a_fault(self):
        self.start([10, 20])
        self.assert_faults(1)

    def test_removal_excuses_one_loss(self):
        self.say("clusterctl volume rm shop_db", "shop_db")
        self.start([])
        self.assertEqual(self.judge.faults, [])
        self.judge.read([Report(200, "wrote", self.server, self.file, frozenset([200]))])
        self.start([])
        self.assert_faults(1)

    def test_removal_of_another_volume_excuses_nothing(self):
        self.say("clusterctl volume rm shop_db.old-1", "shop_db.old-1")
        self.start([])
        self.assert_faults(1)

    def test_removal_excuses_no_partial_loss(self):
        self.say("clusterctl volume rm shop_db", "shop_db")
        self.start([10])
        self.assert_faults(1)

    def test_prune_excuses_only_the_loss_of_a_removed_service(self):
        for services, faults in ([], 0), (["shop_db"], 1):
            with self.subTest(services=services):
                self.setUp()
                self.say("docker volume prune --all --force", "shop_db", services)
                self.start([])
                self.assert_faults(faults)

    def test_warning_excuses_no_loss_of_a_database(self):
        for is_database, faults in (False, 0), (True, 1):
            with self.subTest(is_database=is_database):
                self.setUp()
                self.say("clusterctl stack deploy", "Warning: shop_db.1 no longer mounts shop_db")
                self.start([], is_database=is_database)
                self.assert_faults(faults)

    def test_rows_must_return_with_their_mount(self):
        self.say("clusterctl stack deploy", "Warning: shop_db.1 no longer mounts shop_db")
        self.start([], is_mounted=False, is_database=False)
        self.assertEqual(self.judge.faults, [])
        self.start([10])
        self.assert_faults(1)

    def test_backup_of_a_stopped_database_must_have_all_rows(self):
        self.say(*RESTORE, moment=Moment(40, 50))
        self.start([])
        self.start([10])
        self.assert_faults(1)

    def test_statement_expires_with_its_step(self):
        self.say("clusterctl volume rm shop_db", "shop_db")
        self.judge.end_step(self.time)
        self.start([])
        self.assert_faults(1)

    def test_restore_must_give_the_rows_of_the_backup(self):
        for rows, faults in ([10], 0), ([10, 20], 0), ([20], 1), ([], 1), ([10, 20, 30], 1):
            with self.subTest(rows=rows):
                self.setUp()
                self.say(*RESTORE)
                self.start(rows)
                self.assert_faults(faults)

    def test_restore_without_effect_is_a_fault(self):
        self.say(*RESTORE)
        self.assert_faults(1)

    def test_recovery_covers_all_places_unless_it_makes_a_copy(self):
        for command, faults in ("recover --as-is", 0), ("restore --stack shop --as trial", 1):
            with self.subTest(command=command):
                self.setUp()
                self.say(f"clusterctl backup {command}", "")
                self.start([10])
                self.assert_faults(faults)

    def test_database_may_start_empty_to_load_its_dump(self):
        self.say(*RESTORE)
        self.start([])
        self.start([10])
        self.assert_faults(0)

    def test_undo_must_give_the_rows_from_before_the_restore(self):
        for rows, faults in ([10, 20, 30], 0), ([10], 1), ([], 1):
            with self.subTest(rows=rows):
                self.setUp()
                self.say(*RESTORE)
                self.start([10])
                self.say("clusterctl backup undo --yes", "the restore of shop_db on host1 is undone")
                self.start(rows)
                self.assert_faults(faults)

    def test_second_replica_needs_a_warning(self):
        self.start([], slot="2")
        self.assert_faults(1)

    def test_writes_to_files_that_were_copied_are_a_fault(self):
        old = Report(200, "wrote", self.server, self.file, frozenset([200]))
        self.start([10, 20, 30])
        self.judge.read([old])
        self.assert_faults(1)

    def test_same_row_in_old_and_new_files_is_no_fault(self):
        old = Report(200, "wrote", self.server, self.file, frozenset([200]))
        self.say("clusterctl volume replace --empty shop_db new", "uses new without the files of shop_db")
        self.start([])
        self.judge.read([old, Report(200, "wrote", self.server, self.file, frozenset([200, 210]))])
        self.say("clusterctl volume replace --empty new shop_db", "uses shop_db without the files of new")
        self.start([10, 20, 30, 200])
        self.assert_faults(0)

    def test_consecutive_seeds_draw_every_card(self):
        cards = list(range(157))
        self.assertEqual({card for seed in range(7, 7 + SEEDS_PER_ROUND) for card in deal(cards, seed)}, set(cards))
