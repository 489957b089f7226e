import Model
import Platform
import TestSupport
import Testing

@testable import Monitoring

@Suite struct ReceiverErrorTests {
    private static let answers = [
        (
            #"{"ok": false, "error_code": 400, "description": "Bad Request: chat not found"}"#,
            "Bad Request: chat not found"
        ),
        (#"{"error": {"code": "A", "message": "The flow is off"}}"#, "The flow is off"), ("no_service\n", "no_service"),
        (#"{"content": ["too long"]}"#, #"{"content":["too long"]}"#), ("", ""),
        ("<html><title>Bad Gateway</title><p>more", "Bad Gateway"), ("550-no\r\n550 user\u{1b}\r\n", "550-no 550 user"),
        ("Cannot POST /bot1:s3cretpath?token=q1", "Cannot POST /***:***?token=***"), ("at %3As3cretpath", "at %***"),
        ("wrong: pw, YW5uOnB3", "wrong: ***, ***"), (#"{"errors": ["key k3y is unknown"]}"#, "key *** is unknown"),
    ]

    private var receiver: AlertReceiver {
        var receiver = AlertReceiver(name: "a", format: .webhook, url: "https://a.test/bot1:s3cretpath?token=q1")
        receiver.user = "ann"
        receiver.password = "pw"
        receiver.template = #"{"key": "k3y"}"#
        return receiver
    }

    @Test(arguments: answers) func theMessageIsShownWithoutSecrets(body: String, message: String) {
        #expect(receiver.errorMessage(in: Array(body.utf8)) == message)
    }

    @Test func damagedAnswersGiveOneShortLine() {
        var random = Seeded(1)
        for (body, _) in Self.answers + [
            (String(repeating: "[", count: 2000) + String(repeating: "]", count: 2000), "")
        ] {
            var bytes = Array(body.utf8)
            for _ in 0..<20 {
                let message = receiver.errorMessage(in: bytes)
                #expect(message.unicodeScalars.count <= 300 && message.utf8.allSatisfy { $0 >= 0x20 })
                bytes.insert(.random(in: 0...255, using: &random), at: .random(in: 0...bytes.count, using: &random))
            }
        }
    }
}
