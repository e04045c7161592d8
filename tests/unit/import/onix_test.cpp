#include <catch2/catch.hpp>

#include "reading.hpp"

namespace bookstore::shop::onix_test {
namespace {

using Catch::Contains;

std::string tag(const std::string& name, const std::string& inside) {
    return "<" + name + ">" + inside + "</" + name + ">";
}

std::string onix_price(const char* type, const char* amount, const char* currency,
                       const std::string& more = "") {
    return tag("price", tag("j148", type) + tag("j151", amount) + tag("j152", currency) + more);
}

/// A message of ONIX 2.1 with one product.
std::string onix_titled(const std::string& title, const std::string& more = "",
                        const std::string& prices = onix_price("02", "8.99", "GBP")) {
    return tag("ONIXmessage", tag("product", tag("b028", title) + more + tag("supplydetail", prices)));
}

constexpr const char* onix3_reference = R"(<?xml version="1.0"?>
<o:ONIXMessage release="3.0" xmlns:o="http://ns.editeur.org/onix/3.0/reference">
<Header><DefaultCurrencyCode>GBP</DefaultCurrencyCode></Header>
<Product><NotificationType>03</NotificationType>
 <ProductIdentifier><ProductIDType>01</ProductIDType><IDValue>77</IDValue></ProductIdentifier>
 <ProductIdentifier><ProductIDType>15</ProductIDType><IDValue>9780140447576</IDValue></ProductIdentifier>
 <DescriptiveDetail>
  <Collection><TitleDetail><TitleType>01</TitleType><TitleElement><TitleElementLevel>01</TitleElementLevel>
   <TitleText>Classics</TitleText></TitleElement></TitleDetail></Collection>
  <TitleDetail><TitleType>01</TitleType><TitleElement><TitleElementLevel>01</TitleElementLevel>
   <TitlePrefix>The</TitlePrefix><TitleWithoutPrefix>Communist
     Manifesto</TitleWithoutPrefix></TitleElement></TitleDetail>
  <Contributor><SequenceNumber>2</SequenceNumber><ContributorRole>A01</ContributorRole>
   <PersonNameInverted>Engels, Friedrich</PersonNameInverted></Contributor>
  <Contributor><SequenceNumber>1</SequenceNumber><ContributorRole>A01</ContributorRole>
   <NamesBeforeKey>Karl</NamesBeforeKey><KeyNames>Marx</KeyNames></Contributor>
  <Contributor><ContributorRole>B06</ContributorRole><PersonName>Samuel Moore</PersonName></Contributor>
  <Subject><SubjectSchemeIdentifier>12</SubjectSchemeIdentifier><SubjectHeadingText>History</SubjectHeadingText></Subject>
  <Subject><MainSubject/><SubjectSchemeIdentifier>12</SubjectSchemeIdentifier>
   <SubjectHeadingText>Politics</SubjectHeadingText></Subject>
 </DescriptiveDetail>
 <CollateralDetail>
  <TextContent><TextType>03</TextType><Text textformat="05"><p>A <em>short</em>
    text</p><p>1 &lt; 2</p></Text></TextContent>
  <SupportingResource><ResourceContentType>01</ResourceContentType>
   <ResourceVersion><ResourceLink>https://a.example/m.jpg</ResourceLink></ResourceVersion></SupportingResource>
 </CollateralDetail>
 <PublishingDetail><Publisher><PublishingRole>01</PublishingRole><PublisherName>Penguin</PublisherName></Publisher>
  <PublishingDate><PublishingDateRole>01</PublishingDateRole><Date dateformat="01">200206</Date></PublishingDate>
 </PublishingDetail>
 <RelatedMaterial><RelatedProduct><ProductIdentifier><ProductIDType>15</ProductIDType>
  <IDValue>9780141439587</IDValue></ProductIdentifier></RelatedProduct></RelatedMaterial>
 <ProductSupply><SupplyDetail><Stock><OnHand>40</OnHand></Stock>
  <Price><PriceType>02</PriceType><PriceAmount>5.99</PriceAmount></Price></SupplyDetail></ProductSupply>
</Product></o:ONIXMessage>)";

constexpr const char* onix3_short = R"(<ONIXmessage release="3.1"><product><a002>03</a002>
 <productidentifier><b221>03</b221><b244>9780140447576</b244></productidentifier>
 <descriptivedetail>
  <titledetail><b202>01</b202><titleelement><x409>01</x409><b030>The</b030><b031>Communist Manifesto</b031></titleelement></titledetail>
  <contributor><b035>A01</b035><b036>Karl Marx</b036></contributor>
  <contributor><b035>A01</b035><b039>Friedrich</b039><b040>Engels</b040></contributor>
  <subject><x425/><b067>93</b067><b070>Politics</b070></subject></descriptivedetail>
 <collateraldetail><textcontent><x426>03</x426><d104><![CDATA[<p>A short text</p><p>1 &lt; 2</p>]]></d104></textcontent>
  <supportingresource><x436>01</x436><resourceversion><x435>https://a.example/m.jpg</x435></resourceversion></supportingresource>
 </collateraldetail>
 <publishingdetail><imprint><b079>Penguin</b079></imprint>
  <publishingdate><x448>01</x448><b306 dateformat="01">200206</b306></publishingdate></publishingdetail>
 <productsupply><supplydetail><price><x462>02</x462><j151>5.99</j151><j152>GBP</j152></price></supplydetail></productsupply>
</product></ONIXmessage>)";

constexpr const char* onix2_reference = R"(<!DOCTYPE ONIXMessage SYSTEM "onix-international.dtd">
<ONIXMessage><Product><ProductIdentifier><ProductIDType>02</ProductIDType><IDValue>0140447571</IDValue></ProductIdentifier>
 <Series><Title><TitleType>01</TitleType><TitleText>Classics</TitleText></Title></Series>
 <Title><TitleType>01</TitleType><TitleText>The Communist Manifesto</TitleText></Title>
 <Contributor><ContributorRole>A01</ContributorRole><PersonName>Karl Marx</PersonName></Contributor>
 <Contributor><ContributorRole>A01</ContributorRole><PersonName>Friedrich Engels</PersonName></Contributor>
 <MainSubject><MainSubjectSchemeIdentifier>26</MainSubjectSchemeIdentifier><SubjectHeadingText>Politics</SubjectHeadingText></MainSubject>
 <OtherText><TextTypeCode>01</TextTypeCode><Text>A &lt;i&gt;short&lt;/i&gt; text&lt;br&gt;&lt;br&gt;1 &lt; 2</Text></OtherText>
 <MediaFile><MediaFileTypeCode>04</MediaFileTypeCode><MediaFileLinkTypeCode>01</MediaFileLinkTypeCode>
  <MediaFileLink>https://a.example/m.jpg</MediaFileLink></MediaFile>
 <Publisher><PublisherName>Penguin</PublisherName></Publisher><PublicationDate>200206</PublicationDate>
 <SupplyDetail><Price><PriceTypeCode>02</PriceTypeCode><PriceAmount>5.99</PriceAmount><CurrencyCode>GBP</CurrencyCode></Price></SupplyDetail>
</Product></ONIXMessage>)";

constexpr const char* onix2_short = R"(
<?xml version="1.0"?><ONIXmessage><header><m185>02</m185><m186>GBP</m186></header><product><b004>0140447571</b004>
 <title><b202>01</b202><b203>The Communist Manifesto</b203></title>
 <contributor><b035>A01</b035><b037>Marx, Karl</b037></contributor>
 <contributor><b035>A01</b035><b036>Friedrich Engels</b036></contributor>
 <mainsubject><b191>26</b191><b070>Politics</b070></mainsubject>
 <othertext><d102>01</d102><d104>A short text<br/><br/>1&nbsp;&lt; 2</d104></othertext>
 <mediafile><f114>04</f114><f116>01</f116><f117>https://a.example/m.jpg</f117></mediafile>
 <b081>Penguin</b081><b003>200206</b003><supplydetail><price><j151>5.99</j151></price></supplydetail>
</product></ONIXmessage>)";

TEST_CASE("a day of publication in the future is the book's arrival", "[import]") {
    CatalogFileOptions options = shop_in("GBP");
    options.today = "2027-01-10";
    for (const auto& [published, arrives] :
         {std::pair("20270415", "2027-04-15"), {"20270110", ""}, {"202704", ""}}) {
        const Book book = contents(onix_titled("Emma", tag("b003", published)), options).books.at(0);
        CHECK(book.arrives == arrives);
        CHECK(book.orderable == 0);
    }
    const std::string embargo = tag("publishingdate", tag("x448", "02") + tag("b306", "20270420"));
    CHECK(contents(onix_titled("Emma", tag("b003", "20270415") + embargo), options).books.at(0).arrives ==
          "2027-04-20");
}

TEST_CASE("all versions of ONIX and both kinds of tags give the same book", "[import][onix]") {
    const std::string file =
        GENERATE(as<std::string>{}, onix3_reference, onix3_short, onix2_reference, onix2_short);
    const Contents read = contents(file, shop_in("GBP"), 7);
    CHECK(read.problems.empty());
    CHECK(read.lines ==
          Texts{",The Communist Manifesto,Politics,5.99,0,true,\"A short text\n\n1 < 2\",978-0140447576,"
                "\"Karl Marx; Friedrich Engels\",,Penguin,'2002-06,https://a.example/m.jpg,"});
}

TEST_CASE("the price of ONIX is the consumer's in the shop's currency", "[import][onix]") {
    const std::string prices = onix_price("05", "4.00", "GBP") + onix_price("01", "7.00", "GBP") +
                               onix_price("02", "5.00", "GBP", tag("j261", "06")) +
                               onix_price("02", "6.00", "GBP", tag("j263", "10")) +
                               onix_price("02", "6.50", "GBP", tag("j162", "20200101")) +
                               onix_price("02", "8.99", "GBP") + onix_price("01", "10.500", "EUR");
    const std::string file = onix_titled("Emma", "", prices);
    CHECK(contents(file, shop_in("GBP")).books.at(0).cost == 899);
    CHECK_THAT(contents(file, shop_in("GBP")).notes,
               Contains("several prices") && !Contains("not include tax"));
    CHECK(contents(file, shop_in("EUR")).books.at(0).cost == 1'050);
    CHECK_THAT(contents(file, shop_in("EUR")).notes, Contains("does not include tax"));
    CHECK_THAT(error_of(file, shop_in("USD")).what(),
               Contains("prices are in 'EUR' and 'GBP', and the shop's currency is USD"));
}

TEST_CASE("a price of ONIX counts from its first day to its last", "[import][onix]") {
    const auto dated = [](const char* role, const char* date) {
        return tag("pricedate", tag("x476", role) + tag("b306", date));
    };
    const auto [june, later] = GENERATE_COPY(table<std::string, std::string>(
        {{tag("j161", "20300601") + tag("j162", "20300630"), tag("j161", "20300701")},
         {dated("14", "20300601") + dated("15", "203006"), dated("14", "20300701T0000+0100")},
         {dated("24", "2030060120300630"), dated("14", "20300701")}}));
    std::string file = onix_titled(
        "Emma", "", onix_price("02", "9.00", "GBP", later) + onix_price("02", "8.00", "GBP", june));
    file.insert(file.find("<product>"), tag("header", tag(GENERATE("m182", "x307"), "203006151200")));
    CatalogFileOptions options = shop_in("GBP");
    for (const auto& [today, cost] :
         {std::pair{"", 800}, {"2030-06-01", 800}, {"2030-06-30", 800}, {"2030-07-01", 900}}) {
        options.today = today;
        CHECK(contents(file, options).books.at(0).cost == cost);
    }
    options.today = "2030-05-31";
    CHECK(contents(file, options).books.at(0).cost == 800);
    CHECK_THAT(contents(file, options).notes, Contains("not yet begun"));
}

TEST_CASE("a subscription price counts until its last day", "[import][onix]") {
    CatalogFileOptions options = shop_in("EUR");
    options.locale = "de-DE";
    options.today = "2030-06-01";
    const auto read = [&](const std::string& end) {
        return contents(
            onix_titled("Emma", "", onix_price("04", "9", "EUR") + onix_price("24", "7", "EUR", end)),
            options);
    };
    CHECK(read(tag("j162", "20300601")).books.at(0).cost == 700);
    CHECK(read(tag("j162", "20300531")).books.at(0).cost == 900);
    CHECK(read("").books.at(0).cost == 900);
    CHECK_THAT(read("").notes, Contains("several prices"));
}

TEST_CASE("withdrawn records of ONIX change nothing, and updates only their blocks", "[import][onix]") {
    const Contents withdrawn = contents(onix_titled("Emma", tag("a002", "05")), shop_in("GBP"));
    CHECK(withdrawn.books.empty());
    CHECK_THAT(withdrawn.notes, Contains("withdraws a record"));
    const std::string update = onix_titled("", tag("a002", "04") + tag("b004", "0141439580"));
    CatalogFileOptions options = shop_in("GBP");
    CHECK_THAT(contents(update, options).problems.at(0), Contains("--update"));
    options.partial = true;
    CHECK(CatalogFile(bytes(update), options).next().value().members == Texts{"cost", "isbn"});
}

TEST_CASE("ONIX is read in its declared encoding, with the entities of HTML", "[import][onix]") {
    const auto title = [](const std::string& file) {
        return contents(file, shop_in("GBP")).books.at(0).title;
    };
    CHECK(title(onix_titled("&Eacute;mile&ndash;&euro;&yuml;", tag("b029", "A Novel"))) ==
          "\u00c9mile\u2013\u20ac\u00ff: A Novel");
    CHECK(title("<?xml version='1.0' encoding='ISO-8859-1'?>" + onix_titled("\xc9mile\x92s")) ==
          "\u00c9mile\u2019s");
    CHECK(error_of(onix_titled("\xc9mile"), shop_in("GBP")).encodings.at(0).text == "\u00c9mile");
}

TEST_CASE("descriptions in HTML become plain text", "[import][onix]") {
    const auto [html, text] = GENERATE(table<std::string, const char*>(
        {{"<h1>A</h1><ul>\n<li>b</li>\n<li class=x>c</ul>d", "A\n\n- b\n- c\n\nd"},
         {"a<script>x<y</script><!-- <p> -->b<BR>c", "ab\nc"},
         {"one\ntwo  <Dune> R&D &#146; &unknown; <3 <b", "one\ntwo <Dune> R&D \u2019 &unknown; <3 <b"}}));
    CHECK(contents(onix_titled("Emma", tag("d101", "<![CDATA[" + html + "]]>")), shop_in("GBP"))
              .books.at(0)
              .description == text);
}

TEST_CASE("XML that is malformed or beyond a limit is refused", "[import][onix]") {
    std::string names;
    for (int i = 0; i < 8'000; ++i)
        names += "<a" + std::to_string(i) + "/>";
    const std::string good = onix_titled("Emma");
    const std::vector<std::pair<std::string, const char*>> cases{
        {"<html><table/></html>", "no ONIX message"},
        {good.substr(0, good.size() - 14), "not complete"},
        {onix_titled("R & D"), "line 1: the XML is malformed"},
        {onix_titled("&nothing;"), "the entity 'nothing' is unknown"},
        {"<?xml version='1.0' encoding='klingon'?>" + good, "'klingon' is unknown"},
        {"<!DOCTYPE a [<!ENTITY b 'c'><!ENTITY d '&b;&b;'>]>" + good, "declares entities"},
        {"<!DOCTYPE a [<!ENTITY b SYSTEM 'other.xml'>]>" + good, "declares entities"},
        {"<!DOCTYPE a [<!ATTLIST b c CDATA 'd'>]>" + good, "declares entities or attributes"},
        {onix_titled(times(62, "<a>")), "nested deeper than 64"},
        {onix_titled(std::string(9u << 20, 'x')), "takes more than 8 MiB"},
        {onix_titled("<!--" + std::string(2u << 20, 'x') + "-->"), "longer than 1048576 bytes"},
        {onix_titled(names), "too many different names"}};
    for (const auto& [file, message] : cases)
        CHECK_THROWS_WITH(contents(file, shop_in("GBP")), Contains(message));
}

TEST_CASE("only the retail price here and today updates a book", "[import][onix]") {
    CatalogFileOptions options = shop_in("EUR");
    options.locale = "fr-BE";
    options.today = "2030-06-01";
    options.defaults["price"] = "1";
    options.partial = GENERATE(false, true);
    const auto updates = [](const BookRow& row) {
        return to_patch(row).has("cost") && !to_patch(row).values.keeps_cost;
    };
    const auto in = [](const char* countries) { return tag("territory", tag("x449", countries)); };
    const auto wrong = [](const std::string& more) { return onix_price("04", "5", "EUR", more); };
    const auto row_of = [&](const std::string& prices, const std::string& more = "") {
        return CatalogFile(bytes(onix_titled("Emma", more, prices)), options).next().value();
    };
    for (const std::string& price :
         {wrong(in("FR LU")), wrong(tag("b251", "FR")),
          wrong(tag("territory", tag("x450", "WORLD") + tag("x451", "BE"))), wrong(tag("j161", "20300602")),
          wrong(tag("j162", "20300531")), wrong(tag("pricecondition", tag("x463", "10"))),
          onix_price("04", "0", "EUR"), onix_price("03", "5", "EUR")}) {
        INFO(price);
        CHECK_FALSE(updates(row_of(price)));
        CHECK(updates(row_of(price + onix_price("24", "7", "EUR"))));
        CHECK(row_of(price + onix_price("24", "7", "EUR")).book.cost == 700);
    }
    CHECK(row_of(wrong("") + onix_price("02", "7", "EUR", in("NL BE"))).book.cost == 700);
    CHECK(row_of(wrong(tag("j161", "2028")) + onix_price("04", "7", "EUR", tag("j161", "20290301")))
              .book.cost == 700);
    CHECK(row_of("", tag("productsupply", tag("market", in("FR")) + tag("supplydetail", wrong(""))))
              .keeps_cost);
    options.locale = "de";
    CHECK_FALSE(updates(row_of(wrong(in("DE")) + onix_price("02", "7", "EUR", in("AT")))));
    CHECK(updates(row_of(wrong(in("DE")) + wrong(in("AT")))));
    options.currency = "CAD";
    CHECK(updates(row_of(onix_price("01", "7", "CAD"))));
}

TEST_CASE("a later record of ONIX updates an earlier one that still waits", "[import][onix]") {
    const auto product = [](const std::string& more, const char* amount) {
        return tag("product",
                   tag("b004", "0141439580") + more + tag("supplydetail", onix_price("02", amount, "GBP")));
    };
    const std::string file =
        tag("ONIXmessage", product(tag("b028", "Ema"), "5") + product(tag("b028", "Emma"), "6") +
                               product(tag("a002", "04"), "7"));
    CatalogFileOptions options = shop_in("GBP");
    CHECK(contents(file, options).lines == Texts{",Emma,books,7.00,0,true,,978-0141439587,,,,,,"});
    options.waiting_bytes_max = 100;
    CHECK(contents(file, options).books.size() == 2);
}

TEST_CASE("volumes, names, audiences, forms and recalls follow the code lists", "[import][onix]") {
    const auto row_of = [](const std::string& more) {
        return CatalogFile(bytes(onix_titled("Emma", more)), shop_in("GBP")).next().value();
    };
    const auto level = [](const char* code, const std::string& inside) {
        return tag("titleelement", tag("x409", code) + inside);
    };
    const auto title = [](const std::string& levels) {
        return tag("titledetail", tag("b202", "01") + levels);
    };
    const std::string series = level("02", tag("b203", "Rome")), part = tag("x410", "II"),
                      maps = tag("b203", "Maps");
    for (const auto& [xml, wanted] :
         {std::pair{title(level("01", part + maps)), "Maps II"},
          {title(series + level("01", maps)), "Rome: Maps"},
          {tag("collection", title(series)) + title(level("01", part)), "Rome II"},
          {tag("collection", title(series)) + title(level("01", maps)), "Maps"},
          {title(level("01", tag("b203", "&Lstrok;&oacute;d&zacute;"))), "Łódź"}})
        CHECK(row_of(xml).book.title == wanted);
    CHECK(row_of(tag("contributor", tag("b035", "A01") + tag("b040", "Lu") + tag("b041", "Xun")))
              .book.authors == Texts{"Lu Xun"});
    const auto text = [](const char* type, const char* audience) {
        return tag("textcontent", tag("x426", type) + tag("x427", audience) + tag("d104", audience));
    };
    CHECK(row_of(tag("collateraldetail", text("03", "07") + text("02", "00"))).book.description == "00");
    const auto ebook = to_patch(row_of(tag("b012", "DG")));
    CHECK(ebook.values.new_variant == "E-book");
    CHECK_FALSE(ebook.has("variant"));
    CHECK_FALSE(row_of(tag("b394", "17")).book.listed);
    CHECK_FALSE(row_of(tag("supplydetail", tag("j396", "46"))).book.listed);
    CHECK(row_of(tag("b394", "07")).book.listed);
}

TEST_CASE("each publishing status and availability has its meaning", "[import][onix]") {
    const auto meaning = [](const std::string& more) {
        const Contents read = contents(onix_titled("Emma", more), shop_in("GBP"));
        return !read.books.at(0).listed ? 'u' : read.notes.find("no longer") != std::string::npos ? 'n' : '-';
    };
    std::string statuses; // unlisted, a note, or nothing
    for (int code = 100; code <= 118; ++code)
        statuses += meaning(tag("b394", std::to_string(code).substr(1)));
    CHECK(statuses == "-unn-nnnn-nuun-uuun");
    for (const auto& [code, listed] : {std::pair{"21", true}, {"31", true}, {"34", false}, {"49", false}}) {
        const Contents read = contents(
            onix_titled("Emma", "", tag("j396", code) + onix_price("02", "5", "GBP")), shop_in("GBP"));
        CHECK(read.books.at(0).listed == listed);
        CHECK((read.notes.find("Line 1") == std::string::npos) == (std::string_view(code) == "21"));
    }
}

TEST_CASE("fields of ONIX can be left out", "[import][onix]") {
    CatalogFileOptions options;
    options.partial = true;
    const auto row = [&] { return to_patch(CatalogFile(bytes(onix3_reference), options).next().value()); };
    for (const char* field : {"cover", "topic", "authors", "isbn"}) {
        CHECK(row().has(field));
        options.columns[field] = "";
        CHECK_FALSE(row().has(field));
    }
    options.columns["topic"] = "Subject";
    CHECK_THAT(contents(onix3_reference, options).notes, Contains("ONIX has no columns"));
}

} // namespace
} // namespace bookstore::shop::onix_test
