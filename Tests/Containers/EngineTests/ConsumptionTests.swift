import Testing

@testable import Engine

struct ConsumptionTests {
    @Test func theMachinesFiguresAreRead() {
        let stat = "cpu  100 20 30 5000 50 6 7 0 0 0\ncpu0 100 20 30 5000 50 6 7 0 0 0\nintr 5\n"
        let memory = "MemTotal:        8000 kB\nMemFree:         100 kB\nMemAvailable:    3000 kB\n"
        #expect(
            Consumption(stat: stat, memory: memory)
                == Consumption(processorTime: 1_630_000_000, memory: 5000 * 1024))
    }

    @Test(arguments: ["", "MemTotal: 5 kB", "MemTotal: 5 kB\nMemAvailable: 6 kB", "MemTotal: -5\nMemAvailable: -9"])
    func invalidTextHasNoValue(memory: String) { #expect(Consumption(stat: "cpu 1 1 1 1", memory: memory) == nil) }
}
