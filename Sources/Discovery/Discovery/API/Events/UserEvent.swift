import Platform

/// An event that a user fired, for all who watch for its name.
struct UserEvent: Sendable, Equatable {
    let id: String
    let name: String
    let payload: [UInt8]
    /// Regular expressions for whom it is meant. They are shown to clients, who may heed them.
    let nodeFilter: String
    let serviceFilter: String
    let tagFilter: String
    /// Its place in the order of events.
    var time: UInt64 = 0

    init(
        id: String, name: String, payload: [UInt8] = [], nodeFilter: String = "", serviceFilter: String = "",
        tagFilter: String = ""
    ) {
        self.id = id
        self.name = name
        self.payload = payload
        self.nodeFilter = nodeFilter
        self.serviceFilter = serviceFilter
        self.tagFilter = tagFilter
    }

    /// The index for blocking queries: both halves of the ID combined, which Consul's clients compute as well.
    var index: UInt64 {
        let digits = id.utf8.filter { $0 != UInt8(ascii: "-") }
        let halves = [digits.prefix(16), digits.dropFirst(16)].map { String(decoding: $0, as: UTF8.self) }
        return halves.reduce(0) { $0 ^ (UInt64($1, radix: 16) ?? 0) }
    }

    func write(to json: inout JSONWriter) {
        json.object { json in
            json.member("ID", id)
            json.member("Name", name)
            json.name("Payload")
            if payload.isEmpty {
                json.raw("null")
            } else {
                json.value(Base64.text(payload))
            }
            json.member("NodeFilter", nodeFilter)
            json.member("ServiceFilter", serviceFilter)
            json.member("TagFilter", tagFilter)
            json.member("Version", 1)
            json.member("LTime", time)
        }
    }
}
