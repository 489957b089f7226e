import DockerAPI
import Testing

struct DetachKeysTests {
    @Test(
        "sequences as users write them",
        arguments: [
            ("ctrl-p,ctrl-q", [16, 17]), ("ctrl-@", [0]), ("a,b", [97, 98]), ("ctrl-\\,DEL", [28, 127]),
            ("ctrl-],q", [29, 113]),
        ] as [(String, [UInt8])])
    func parsed(_ text: String, _ sequence: [UInt8]) { #expect(DetachKeys(text)?.sequence == sequence) }

    @Test(
        "anything else is refused",
        arguments: [
            "", ",", "ctrl-", "ctrl-P", "ctrl-1", "ctrl-pp", "é", "a,,b", String(repeating: "a,", count: 40) + "a",
        ])
    func refused(_ text: String) { #expect(DetachKeys(text) == nil) }

    @Test("keys are found across pieces, and what only looked like them is passed on")
    func found() {
        var keys = DetachKeys.standard
        #expect(keys.feed([1, 16]) == ([1], false))
        #expect(keys.feed([2]) == ([16, 2], false))
        #expect(keys.feed([16, 16]) == ([16], false))
        #expect(keys.feed([17, 3]) == ([], true))
        var held = DetachKeys.standard
        _ = held.feed([16])
        #expect(held.flush() == [16])
        #expect(held.feed([17]) == ([17], false))
    }
}
