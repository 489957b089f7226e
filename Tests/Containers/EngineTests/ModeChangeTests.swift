import Glibc
import TestSupport
import Testing

@testable import Engine

struct ModeChangeTests {
    @Test(
        "modes change as with chmod(1)",
        arguments: [
            ("0640", 0o755, 0o640), ("+x", 0o644, 0o755), ("u+x,go-r", 0o644, 0o700), ("u=rwX,go=rX", 0o600, 0o644),
            ("u=rwX,go=rX", 0o700, 0o755), ("a+X", S_IFDIR | 0o600, 0o711), ("g=u", 0o640, 0o660), ("o=", 0o777, 0o770),
            ("u+s,+t", 0o755, 0o5755), ("u-w+x", 0o644, 0o544),
        ] as [(String, mode_t, mode_t)])
    func applied(_ text: String, _ before: mode_t, _ after: mode_t) {
        #expect(ModeChange(text)?.applied(to: before) == after)
    }

    @Test func damagedModesAreRefusedOrGiveOnlyPermissionBits() {
        for bad in ["", "8", "17777", "u", "x", "u+x,", "u+q", "+7"] { #expect(ModeChange(bad) == nil, "\(bad)") }
        var random = Seeded(1)
        var accepted = 0
        for _ in 0..<2_000 {
            let text = String((0..<4).compactMap { _ in "ugoa+-=rwxXst,07é".randomElement(using: &random) })
            #expect(ModeChange(text)?.applied(to: S_IFDIR | 0o755) ?? 0 <= 0o7777)
            if ModeChange(text) != nil { accepted += 1 }
        }
        #expect(accepted > 0)
    }
}
