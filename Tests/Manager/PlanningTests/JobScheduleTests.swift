import Platform
import Testing

@testable import ManagerTestSupport
@testable import Planning

/// scenarios.md, Jobs: when a scheduled job is due.
struct JobScheduleTests {
    private func next(_ text: String, _ count: Int = 1, after start: String, zone: String = "UTC") throws -> [String] {
        let schedule = try JobSchedule(text, in: .named(zone))
        var instant = try #require(Timestamp(start))
        return try (0..<count).map { _ in
            instant = try #require(schedule.next(after: instant))
            return instant.description
        }
    }

    @Test(arguments: [
        ("*/15 * * * *", "2026-12-23T10:07:31Z", "2026-12-23T10:15:00Z"),
        ("0 0 * * *", "2026-12-23T00:00:00Z", "2026-12-24T00:00:00Z"),
        ("@hourly", "2026-12-23T10:00:00.5Z", "2026-12-23T11:00:00Z"),
        ("0 8 * * sat-sun", "2026-12-26T09:00:00Z", "2026-12-27T08:00:00Z"),
        ("0 8 * * sat-sun", "2026-12-27T09:00:00Z", "2027-01-02T08:00:00Z"),
        ("5,10 8-9 * * mon-fri", "2026-12-25T09:10:00Z", "2026-12-28T08:05:00Z"),
        ("0 12 29 2 *", "2026-03-01T00:00:00Z", "2028-02-29T12:00:00Z"),
        ("30 4 1,15 * fri", "2026-12-01T04:30:00Z", "2026-12-04T04:30:00Z"),
        ("0 0 * * 7", "2026-12-23T00:00:00Z", "2026-12-27T00:00:00Z"),
        ("  0\t6 * JAN sun ", "2026-12-23T00:00:00Z", "2027-01-03T06:00:00Z"),
    ]) func dueTimes(text: String, start: String, expected: String) throws {
        #expect(try next(text, after: start) == [expected])
    }

    @Test(arguments: [
        "", "* * * *", "* * * * * *", "60 * * * *", "* 24 * * *", "* * 0 * *", "* * * 13 *", "* * * * 8", "*/0 * * * *",
        "5-1 * * * *", "a * * * *", "1,,2 * * * *", "+1 * * * *", "-1 * * * *", "0 0 30 2 *", "@often", "1//2 * * * *",
        String(repeating: "1,", count: 200) + "1 * * * *",
    ]) func othersAreRefused(text: String) {
        #expect(throws: JobSchedule.Failure.self) { try JobSchedule(text) }
    }

    /// Clocks go back in the night of 25 October 2026, at 03:00 summer time.
    @Test func whenClocksGoBackADailyJobRunsOnceAndAnIntervalGoesOn() throws {
        #expect(
            try next("0 2 * * *", 3, after: "2026-10-23T12:00:00Z", zone: "Europe/Berlin")
                == ["2026-10-24T00:00:00Z", "2026-10-25T00:00:00Z", "2026-10-26T01:00:00Z"])
        #expect(
            try next("*/30 * * * *", 6, after: "2026-10-24T23:45:00Z", zone: "Europe/Berlin") == [
                "2026-10-25T00:00:00Z", "2026-10-25T00:30:00Z", "2026-10-25T01:00:00Z", "2026-10-25T01:30:00Z",
                "2026-10-25T02:00:00Z", "2026-10-25T02:30:00Z",
            ])
    }

    /// Clocks go forward in the night of 29 March 2026, from 02:00 to 03:00.
    @Test func whenClocksGoForwardWhatIsPassedOverRunsAtOnce() throws {
        #expect(
            try next("30 2 * * *", 3, after: "2026-03-27T12:00:00Z", zone: "Europe/Berlin")
                == ["2026-03-28T01:30:00Z", "2026-03-29T01:00:00Z", "2026-03-30T00:30:00Z"])
        #expect(
            try next("0 * * * *", 3, after: "2026-03-28T23:30:00Z", zone: "Europe/Berlin")
                == ["2026-03-29T00:00:00Z", "2026-03-29T01:00:00Z", "2026-03-29T02:00:00Z"])
    }

    /// Minute by minute, against the plainest way to read a schedule.
    @Test func scheduleMatchesMinuteByMinuteReference() throws {
        let schedule = try JobSchedule("7,40 3,17 */9 * 2")
        var instant = try #require(Timestamp("2026-01-01T00:00:00Z"))
        let end = instant + .seconds(120 * 86_400)
        var due: [Timestamp] = []
        while let next = schedule.next(after: instant), next < end {
            due.append(next)
            instant = next
        }
        var expected: [Timestamp] = []
        for minute in 0..<(120 * 1_440) {
            let day = minute / 1_440
            let date = CivilDate(daysSince1970: 20_454 + Int64(day))
            // 1 January 2026 was a Thursday. A day field that begins with `*` and one for weekdays must both agree.
            guard [1, 10, 19, 28].contains(date.day), (day + 4) % 7 == 2 else { continue }
            if [3, 17].contains(minute / 60 % 24), [7, 40].contains(minute % 60) {
                expected.append(Timestamp(seconds: (20_454 + Int64(day)) * 86_400 + Int64(minute % 1_440) * 60))
            }
        }
        #expect(due == expected && !due.isEmpty)
    }
}
