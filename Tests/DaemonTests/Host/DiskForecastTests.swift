import Testing

@testable import Daemon

@Suite struct DiskForecastTests {
    /// The free gigabytes at each quarter of an hour.
    @Test(arguments: [
        ([100, 98, 96, 94, 92], true), ([100, 98, 96, 94], false), ([500, 499, 498, 497, 496], false),
        ([100, 100, 60, 40, 40], false), ([100, 98, 99, 97, 95], true), ([100, 98, 96, 94, 92, 900], false),
        ([100, 98, 96, 94, 92, 300], true),
    ])
    func onlySteadyGrowthThatFillsTheDiskWithinADayCounts(free: [Int], isFilling: Bool) {
        var forecast = DiskForecast()
        for (index, value) in free.enumerated() { forecast.note(free: UInt64(value) << 30, at: .seconds(900 * index)) }
        #expect(forecast.isFilling == isFilling)
    }
}
