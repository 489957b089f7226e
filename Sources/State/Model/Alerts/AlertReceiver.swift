/// An address outside of the cluster that the leader sends alerts or pings to.
public struct AlertReceiver: Codable, Sendable, Equatable {
    /// The protocol and the format of the messages.
    public enum Format: String, Codable, Sendable, CaseIterable {
        case webhook, slack, ntfy, mail, alertmanager
        /// Gets no alerts, but a request every minute. The receiver raises the alarm when they stop.
        case ping
        case discord, telegram, teams
    }

    /// Events that are no problem, and that a receiver can ask for.
    public enum News: String, Codable, Sendable, CaseIterable {
        case releases, drills
    }

    public var name: String
    public var format: Format
    /// A secret, because its path often is the credential. Answers of the API have only its scheme, host and port.
    public var url: String
    public var user: String?
    /// The password of `user`, or without a user a bearer token. Never in answers of the API.
    public var password: String?
    /// The sender of mails.
    public var from: String?
    /// The recipients of mails, or the one chat of Telegram.
    public var to: [String]?
    /// The lowest severity that it gets; nil for all.
    public var severity: Alert.Severity?
    /// The stacks whose alerts and news it gets; nil for everything.
    public var stacks: [String]?
    public var news: [News]?
    /// A Go template for the body of a webhook. It may hold a key, so it is empty in answers of the API.
    public var template: String?
    /// The name with which the manager greets a mail server; nil for the full name of its host.
    public var greeting: String?
    /// Why the last delivery failed. Only in answers of the API.
    public var failure: String?

    public init(name: String, format: Format, url: String) {
        (self.name, self.format, self.url) = (name, format, url)
    }

    enum CodingKeys: String, CodingKey {
        case name = "Name"
        case format = "Type"
        case url = "URL"
        case user = "User"
        case password = "Password"
        case from = "From"
        case to = "To"
        case severity = "Severity"
        case stacks = "Stacks"
        case news = "News"
        case template = "Template"
        case greeting = "Greeting"
        case failure = "Failure"
    }
}
