(<!DOCTYPE ONIXMessage SYSTEM "onix-international.dtd">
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
 <SupplyDetail><Price><PriceTypeCode>02</PriceTypeCode><PriceAmount>5.99</PriceAmount><CurrencyCode>EUR</CurrencyCode></Price></SupplyDetail>
</Product></ONIXMessage>