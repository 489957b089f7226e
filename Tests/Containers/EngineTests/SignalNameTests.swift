import Testing

@testable import Engine

struct SignalNameTests {
    @Test(
        arguments: [
            ("SIGTERM", 15), ("term", 15), ("9", 9), ("SIGRTMIN", 34), ("SIGRTMIN+3", 37), ("RTMAX-14", 50),
            ("SIGRTMAX", 64), ("SIGPOLL", 29),
        ] as [(String, Int32)])
    func signalsHaveDockersNames(name: String, number: Int32) throws {
        #expect(try SignalName.number(name) == number)
    }

    @Test(arguments: ["", "0", "65", "SIG", "TERMINATE", "RTMIN-1", "RTMAX+1", "RTMIN+31"])
    func otherNamesAreRefused(name: String) {
        #expect(throws: EngineError.self) { try SignalName.number(name) }
    }
}
