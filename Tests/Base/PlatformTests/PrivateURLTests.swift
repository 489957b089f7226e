import Platform
import TestSupport
import Testing

@Suite struct PrivateURLTests {
    @Test(arguments: [
        ("http://user:word@proxy:3128", "http://proxy:3128"), ("user:word@proxy:3128", "proxy:3128"),
        ("https://token@git.test/a@b.git", "https://git.test/a@b.git"), ("http://user:w@rd@proxy", "http://proxy"),
        ("http://user:wo/rd@proxy:3128/", "http://proxy:3128/"), ("http://[::1]:80/a@b", "http://[::1]:80/a@b"),
        ("https://git.test:8443/a@b", "https://git.test:8443/a@b"), ("", ""),
    ])
    func addressPrintsWithoutItsCredentials(text: String, shown: String) {
        let address = PrivateURL(text)
        #expect("\(address)" == shown && "\([address])" == "[\(shown)]" && address.withCredentials == text)
    }

    @Test(arguments: [
        ("Unsupported proxy syntax in 'user:my word@proxy:x'", "Unsupported proxy syntax in 'proxy:x'"),
        ("cannot reach http://user:word@proxy/ from root@host", "cannot reach http://proxy/ from root@host"),
    ])
    func messagesOfProgramsLoseTheCredentialsOfTheirAddresses(message: String, shown: String) {
        #expect(PrivateURL.hidingCredentials(in: message) == shown)
    }

    @Test func noPasswordIsPrintedWhateverItsCharacters() {
        var random = Seeded(7)
        for _ in 0..<2_000 {
            let noise = String(
                (0..<Int.random(in: 0...6, using: &random)).compactMap { _ in
                    "a:@%é\u{301}[]#?".unicodeScalars.randomElement(using: &random).map(Character.init)
                })
            #expect("\(PrivateURL("http://user:secret\(noise)@proxy:3128/"))" == "http://proxy:3128/", "\(noise)")
        }
    }
}
